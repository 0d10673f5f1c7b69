package ringdaemon

import (
	"cmp"
	"context"
	secure "crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"runtime/debug"
	"sync/atomic"
	"time"
)

const (
	defaultLease    = 15 * time.Second
	defaultStopTime = 2 * time.Second
	poolTimeout     = 8 * time.Second // without a leader, a daemon answers after about 4 s
	maxPoolAnswer   = 1 << 20
	maxWorkerSleep  = 500 * time.Millisecond // timers don't count the time for which the host is suspended
)

// ErrNoWorker means that no worker holds an item at the moment.
var ErrNoWorker = errors.New("ringdaemon: the item has no worker")

// WorkOptions describe a worker to [Work]. All are optional.
type WorkOptions struct {
	// Options say how to reach the daemon. Only the first URL is used.
	Options
	ID  string // default: HOSTNAME-PID
	Max int    // the most items that the worker takes; default: any number
	// Address and Port are where others reach the worker: see [FindWorker]. The default address is that of the host.
	Address string
	Port    int
	// Lease is how long the work goes on without an answer of the leader; default 15 s.
	Lease time.Duration
	// StopTime is how long the function may take to return once its context has ended; default 2 s. After that the item is stuck.
	StopTime time.Duration
}

// Item is an item of a pool, as one call of the worker's function gets it. Any goroutine can use it.
type Item struct {
	Name string
	// Epoch is higher with each grant. Give it to your storage, so that it can refuse a former worker.
	Epoch int64

	leaseEnd func() time.Duration
	ctx      context.Context
	stop     context.CancelFunc
}

func newItem(ctx context.Context, name string, epoch int64, leaseEnd func() time.Duration) *Item {
	ctx, stop := context.WithCancel(ctx)
	return &Item{name, epoch, leaseEnd, ctx, stop}
}

// Held says whether the work may go on. Once it is false, it stays false.
// It reads the clock, so after a freeze it is false even before the item's context has been cancelled.
func (i *Item) Held() bool {
	if leaseClock() >= i.leaseEnd() {
		i.stop()
	}
	return i.ctx.Err() == nil
}

// Wait sleeps, but only while the item is held. It returns [Item.Held].
func (i *Item) Wait(duration time.Duration) bool {
	return i.Held() && sleep(i.ctx, duration) && i.Held()
}

// run calls the function, and reports its failure however it ends. The error of a cancelled context is none.
func (i *Item) run(function func(context.Context, *Item) error, report func(error)) {
	err := errors.New("the function has called runtime.Goexit")
	defer func() {
		if value := recover(); value != nil {
			err = fmt.Errorf("panic: %v\n%s", value, debug.Stack())
		} else if i.ctx.Err() != nil && errors.Is(err, context.Canceled) {
			err = nil
		}
		i.stop()
		report(err)
	}()
	err = function(i.ctx, i)
}

// Work makes this process a worker of a pool: it calls the function in a goroutine for each item that the process gets.
//
// The function's context is cancelled when the item is no longer held. If it returns nil earlier, the item is released.
// After an error or a panic it is called again after 1 s and 2 s, and then another worker gets the item.
// While the lease is renewed, an item moves only when its call has returned.
//
// When ctx ends, Work stops all items, leaves the pool and returns nil. If a call still runs 10 s after StopTime,
// Work stops renewing the lease and returns all the same. It keeps trying while the daemon is away,
// and returns an error if the daemon refuses the worker.
func Work(ctx context.Context, pool string, function func(context.Context, *Item) error, options WorkOptions) error {
	if pool == "" || function == nil || options.Max < 0 || options.Lease < 0 || options.StopTime < 0 {
		return errors.New("ringdaemon: Work needs a pool's name and a function, and Max, Lease and StopTime can't be negative")
	}
	host, err := os.Hostname()
	if options.ID == "" && err != nil {
		return fmt.Errorf("ringdaemon: this host has no name, so set WorkOptions.ID: %w", err)
	}
	random := make([]byte, 12)
	if _, err := secure.Read(random); err != nil {
		return fmt.Errorf("ringdaemon: can't choose an incarnation: %w", err)
	}
	id, stopTime := cmp.Or(options.ID, fmt.Sprint(host, "-", os.Getpid())), cmp.Or(options.StopTime, defaultStopTime)
	w := &worker{
		daemon: daemonsOf(options.Options)[0], path: poolPath(pool, "workers", id), function: function, log: slog.With("pool", pool, "id", id),
		rules: newWorkRules(hex.EncodeToString(random), stopTime), items: map[string]*Item{}, events: make(chan func()), done: make(chan struct{}),
		settings: workRequest{
			Port: options.Port, Address: options.Address,
			Lease: fmt.Sprint(cmp.Or(options.Lease, defaultLease).Milliseconds(), "ms"), StopTime: fmt.Sprint(stopTime.Milliseconds(), "ms"),
		},
	}
	if options.Max > 0 {
		w.settings.Max = &options.Max
	}
	defer w.daemon.http.CloseIdleConnections()
	w.run(ctx)
	for name := range w.items {
		w.log.Error("ringdaemon: the work on an item still runs; the lease is no longer renewed, and the item moves when it ends", "item", name)
	}
	if w.refusal != nil {
		return fmt.Errorf("ringdaemon: %q can't work in the pool %q: %w", id, pool, w.refusal)
	}
	if !w.rules.hasLeft() {
		return nil
	}
	err = w.daemon.askPool(context.WithoutCancel(ctx), "DELETE", w.path+"?incarnation="+w.rules.incarnation, nil, nil)
	if err != nil && w.accepted && refusalIn(err).code != http.StatusGone {
		w.log.Warn("ringdaemon: can't leave the pool, so the items move when the lease ends", "error", err)
	}
	return nil
}

// worker does what its rules say. Only the goroutine of run changes it; others send events.
type worker struct {
	daemon   *daemon
	path     string
	function func(context.Context, *Item) error
	settings workRequest
	log      *slog.Logger
	events   chan func()
	done     chan struct{}
	leaseEnd atomic.Int64 // that of the rules, for items

	rules    *workRules
	items    map[string]*Item   // whose call is running
	abort    context.CancelFunc // ends the request that is under way; nil if there is none
	waits    bool               // whether that request may be waiting at the daemon
	failures int                // of requests, in a row
	accepted bool               // whether a request has ever succeeded
	refusal  error              // why the worker can't go on
}

// run returns once the worker has left, or has given up waiting for its calls.
func (w *worker) run(ctx context.Context) {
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
			w.start(newItem(ctx, one.item, one.epoch, func() time.Duration { return time.Duration(w.leaseEnd.Load()) }))
		case stopCall:
			w.items[one.item].stop()
		case overdueCall:
			w.log.Warn("ringdaemon: the work on an item has outlasted StopTime, which delays its move: return when the context ends", "item", one.item)
		}
	}
	if w.rules.incarnation != incarnation {
		w.log.Warn("ringdaemon: the worker has lost its lease and its items, and joins again")
	}
}

func (w *worker) start(item *Item) {
	name := item.Name
	w.items[name] = item
	go item.run(w.function, func(err error) {
		if err != nil {
			w.log.Error("ringdaemon: the work on an item has failed", "item", name, "error", err)
		}
		w.post(func() {
			delete(w.items, name)
			w.rules.returned(name, err, leaseClock())
		})
	})
}

func (w *worker) ask(ctx context.Context) {
	request := w.rules.request(w.settings, leaseClock())
	query := "?wait=0s"
	if request.waits {
		query = "?wait=3s"
	}
	ctx, abort := context.WithCancel(context.WithoutCancel(ctx))
	w.abort, w.waits = abort, request.waits
	go func() {
		defer abort()
		body, _ := json.Marshal(request) // strings and numbers can't fail
		var answer workAnswer
		err := w.daemon.askPool(ctx, "POST", w.path+query, body, &answer)
		w.post(func() {
			w.abort = nil
			if err == nil {
				w.failures, w.accepted = 0, true
				w.rules.answered(request, answer, leaseClock())
			} else if !errors.Is(err, context.Canceled) {
				w.noteFailure(request, err)
			}
		})
	}()
}

func (w *worker) noteFailure(request workRequest, err error) {
	refused := refusalIn(err)
	if refused.code == http.StatusForbidden {
		w.daemon.token.Store(nil) // the daemon's send reads it again only after a 401
	}
	ended := refused.code == http.StatusGone
	w.rules.failed(request, ended, leaseClock())
	w.failures++
	switch {
	case refused.code == http.StatusBadRequest, refused.code == http.StatusUnprocessableEntity,
		refused.Type == "/problems/unknown-pool", refused.Type == "/problems/worker-id-taken",
		!w.accepted && !ended && isFinal(err):
		w.refusal = err
		w.rules.leave()
	case w.failures == 1 && !ended:
		w.log.Warn("ringdaemon: can't renew the worker's lease, and will keep trying", "error", err)
	}
}

// Assignment names the worker that holds an item.
type Assignment struct {
	Worker  string
	Host    string
	Address string // empty if the worker has none
	Epoch   int64
}

// FindWorker asks the first daemon who holds an item. While nobody does, the error is [ErrNoWorker].
func FindWorker(ctx context.Context, pool, item string, options Options) (Assignment, error) {
	d := daemonsOf(options)[0]
	defer d.http.CloseIdleConnections()
	var found Assignment
	if err := d.askPool(ctx, "GET", poolPath(pool, "items", item), nil, &found); err != nil {
		return Assignment{}, fmt.Errorf("ringdaemon: can't find the worker of %q in the pool %q: %w", item, pool, err)
	}
	if found.Worker == "" {
		return Assignment{}, ErrNoWorker
	}
	return found, nil
}

func poolPath(pool, kind, name string) string {
	return "/api/v1/pools/" + url.PathEscape(pool) + "/" + kind + "/" + url.PathEscape(name)
}

// askPool sends a request about a pool, and reads its JSON into answer unless that is nil.
func (d *daemon) askPool(ctx context.Context, method, path string, body []byte, answer any) error {
	ctx, cancel := context.WithTimeout(ctx, poolTimeout)
	defer cancel()
	response, err := d.send(ctx, method, path, "application/json", body)
	var text []byte
	if err == nil {
		defer response.Close()
		text, err = io.ReadAll(io.LimitReader(response, maxPoolAnswer))
	}
	switch refused := refusalIn(err); {
	case err == nil && (answer == nil || json.Unmarshal(text, answer) == nil):
		return nil
	case err == nil:
		err = setupError{errors.New("this server isn't ring-daemon: check the URL")}
	case refused.Type == "/problems/unknown-pool" || refused.Type == "/problems/unknown-item":
	case refused.code == http.StatusNotFound || refused.code == http.StatusMethodNotAllowed:
		err = fmt.Errorf("this daemon is too old for pools, so upgrade it: %w", err)
	}
	return fmt.Errorf("%s: %w", d.url, err)
}

// refusalIn returns an empty refusal if the error is no answer of a daemon.
func refusalIn(err error) *refusal {
	refused := &refusal{}
	errors.As(err, &refused)
	return refused
}
