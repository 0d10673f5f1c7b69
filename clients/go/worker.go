package ringdaemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"sync/atomic"
	"time"
)

const (
	defaultLease    = 15 * time.Second
	defaultStopTime = 2 * time.Second
	maxWorkerSleep  = 500 * time.Millisecond // timers don't count the time for which the host is suspended
)

// worker does what its rules say, in a pool or in an election. Only the goroutine of run changes it; others send events.
type worker struct {
	id         string
	place      string // for messages, as in: the pool "cameras"
	grantor    grantor
	function   func(context.Context, *Item) error
	settings   workRequest
	keepTrying bool // refusals don't end it, except for an invalid request
	lingers    bool // its calls take the whole stop time on purpose
	log        *slog.Logger
	events     chan func()
	done       chan struct{} // closed when it takes no more events

	// For any goroutine:
	proof    proofConnection
	leaseEnd atomic.Int64          // that of the rules
	newest   atomic.Pointer[Item]  // of the call that was started last
	problem  atomic.Pointer[error] // why the last request failed, or the obstacle in its answer; otherwise nil

	rules    *workRules
	items    map[string]*Item   // whose call is running
	abort    context.CancelFunc // ends the request that is under way; nil if there is none
	waits    bool               // whether that request may be waiting at the daemon
	failures loggedFailures     // of requests, since the last success
	accepted bool               // whether a request has ever succeeded
	refused  bool               // whether a request has been refused since the last success
	refusal  error              // why the worker can't go on
	unclean  error              // why its items stay with it until the lease ends, although it has stopped
}

// newWorker returns a worker that still needs its grantor and its log.
func newWorker(place string, function func(context.Context, *Item) error, options WorkOptions) (*worker, error) {
	if options.Max < 0 || options.Lease < 0 || options.StopTime < 0 {
		return nil, fmt.Errorf("ringdaemon: the options for %s can't be negative; 0 stands for the default", place)
	}
	host, err := os.Hostname()
	if options.ID == "" && err != nil {
		return nil, fmt.Errorf("ringdaemon: this host has no name, so set the ID in the options for %s: %w", place, err)
	}
	incarnation, err := randomName()
	if err != nil {
		return nil, err
	}
	stopTime := cmp.Or(options.StopTime, defaultStopTime)
	w := &worker{
		id: cmp.Or(options.ID, fmt.Sprint(host, "-", os.Getpid())), place: place, function: function, keepTrying: options.KeepTrying,
		rules: newWorkRules(incarnation, stopTime), items: map[string]*Item{}, events: make(chan func()), done: make(chan struct{}),
		settings: workRequest{Port: options.Port, Address: options.Address, Lease: millis(cmp.Or(options.Lease, defaultLease)), StopTime: millis(stopTime)},
	}
	if options.QuickFailover {
		w.proof.mode = proofAlways
	}
	if options.Max > 0 {
		w.settings.Max = &options.Max
	}
	return w, nil
}

func millis(duration time.Duration) string { return fmt.Sprint(duration.Milliseconds(), "ms") }

// run works until ctx ends or the worker is refused, and leaves. It logs what it puts into refusal and unclean.
func (w *worker) run(ctx context.Context) {
	defer w.grantor.close()
	w.loop(ctx)
	if w.rules.hasLeft() { // otherwise the connection stays open until the process ends
		w.proof.close()
	}
	for name := range w.items {
		w.unclean = errors.New("the function still runs, but must return once its context has ended")
		w.log.Error("ringdaemon: the work on an item still runs; the lease is no longer renewed, and the item moves when it ends", "item", masked(name))
	}
	if w.refusal != nil || !w.rules.hasLeft() {
		return
	}
	err := w.grantor.leave(context.WithoutCancel(ctx), w.rules.incarnation)
	if err != nil && w.accepted && !w.refused && refusalIn(err).code != http.StatusGone {
		w.unclean = err
		w.log.Warn("ringdaemon: can't leave, so others take over only when the lease ends", "error", err)
	}
}

// loop returns once only the DELETE remains, or the worker has given up waiting for its calls.
func (w *worker) loop(ctx context.Context) {
	defer close(w.done)
	for leave := ctx.Done(); ; {
		if ctx.Err() != nil {
			w.rules.leave()
			leave = nil
		}
		w.advance(ctx)
		if w.abort != nil && (w.rules.isOver() || w.rules.hasNews && w.waits) {
			w.abort()
		}
		if w.rules.isOver() {
			return
		}
		wake := w.rules.advanceAt()
		if w.abort == nil && w.refusal == nil {
			if at := w.rules.requestAt(); at <= leaseClock() {
				w.ask(ctx)
			} else {
				wake = min(wake, at)
			}
		}
		timer := time.NewTimer(min(maxWorkerSleep, wake-leaseClock()))
		select {
		case event := <-w.events:
			event()
		case <-leave:
		case <-timer.C:
		}
		timer.Stop()
	}
}

func (w *worker) post(event func()) {
	select {
	case w.events <- event:
	case <-w.done:
	}
}

func (w *worker) advance(ctx context.Context) {
	incarnation := w.rules.incarnation
	actions := w.rules.advance(leaseClock())
	w.leaseEnd.Store(int64(w.rules.leaseEnd))
	for _, one := range actions {
		switch one.kind {
		case startCall:
			w.start(newItem(ctx, one.item, w.rules.data[one.item], one.epoch, func() time.Duration { return time.Duration(w.leaseEnd.Load()) }))
		case stopCall:
			w.items[one.item].stop()
		case overdueCall:
			if !w.lingers {
				w.log.Warn("ringdaemon: the work on an item has outlasted StopTime, which delays its move: return when the context ends", "item", masked(one.item))
			}
		}
	}
	if w.rules.incarnation != incarnation && !w.refused {
		w.log.Warn("ringdaemon: the lease and all that it held are lost; joining again")
	}
}

func (w *worker) start(item *Item) {
	name := item.Name
	w.items[name] = item
	w.newest.Store(item)
	go item.run(w.function, func(err error) {
		if err != nil {
			w.log.Error("ringdaemon: the work on an item has failed", "item", masked(name), "error", masked(fmt.Sprint(err)))
		}
		w.post(func() {
			delete(w.items, name)
			if item.lapsed.Load() {
				w.rules.lapsed(name)
			} else if err == nil && w.rules.countReturn(name, leaseClock()) {
				w.log.Warn("ringdaemon: the function keeps returning at once, so others take over beside whatever it has left running; "+
					"it must go on until its context ends, and end what it has started before it returns", "item", masked(name))
			}
			w.rules.returned(name, err, leaseClock())
		})
	})
}

func (w *worker) ask(ctx context.Context) {
	request := w.rules.request(w.settings, leaseClock())
	ctx, abort := context.WithCancel(context.WithoutCancel(ctx))
	w.abort, w.waits = abort, request.waits
	go func() {
		defer abort()
		request.proof = w.proof.query()
		answer, err := w.grantor.renew(ctx, request)
		w.proof.offered(answer.ProofSocket)
		w.post(func() {
			w.abort = nil
			if err == nil {
				w.failures, w.accepted, w.refused = loggedFailures{}, true, false
				w.noteObstacle(answer.Obstacle)
				w.rules.answered(request, answer, leaseClock())
			} else if !errors.Is(err, context.Canceled) {
				w.noteFailure(request, err)
			}
		})
	}()
}

func (w *worker) noteObstacle(obstacle string) {
	if obstacle == "" {
		w.problem.Store(nil)
		return
	}
	problem := fmt.Errorf("ringdaemon: %q doesn't lead: %s", w.id, obstacle)
	w.problem.Store(&problem)
}

func (w *worker) noteFailure(request workRequest, err error) {
	status := refusalIn(err).code
	if status == http.StatusGone || errors.Is(err, errStillAway) {
		w.rules.failed(request, status == http.StatusGone, leaseClock())
		return
	}
	problem := fmt.Errorf("ringdaemon: %q can't take part in %s: %w", w.id, w.place, err)
	w.problem.Store(&problem)
	switch {
	case !w.isRefusal(err):
		w.rules.failed(request, false, leaseClock())
		if w.failures.add(err) {
			w.log.Warn("ringdaemon: can't get or renew the lease, and will keep trying", "error", err)
		}
	case w.keepTrying && status != http.StatusBadRequest:
		w.refused = true
		w.rules.refused(request, leaseClock())
		if w.failures.add(err) {
			w.log.Error("ringdaemon: refused, and will ask again every second", "error", err)
		}
	default:
		w.refused, w.refusal = true, logged(problem)
		w.rules.leave()
	}
}

// isRefusal says whether a failure stops the work. A token that has been accepted before may only be in the middle of a rotation.
func (w *worker) isRefusal(err error) bool {
	refused := refusalIn(err)
	return refused.code == http.StatusBadRequest || refused.code == http.StatusUnprocessableEntity ||
		refused.Type == "/problems/unknown-pool" || refused.Type == "/problems/worker-id-taken" || !w.accepted && isFinal(err)
}
