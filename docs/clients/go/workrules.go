package ringdaemon

import (
	"fmt"
	"math"
	"time"
)

const (
	never       = time.Duration(math.MaxInt64)
	maxReleased = 256 // items in one request
	maxFailures = 3
	maxReason   = 100                    // characters
	requestGap  = 200 * time.Millisecond // between requests that are answered at once
	retryPause  = 250 * time.Millisecond
)

// workRules are the loop of docs/pool-protocol.md, without goroutines, sockets or a clock. After each event, advance says what to do.
// Times are readings of a clock that starts at 0 or later.
type workRules struct {
	randomName string
	stopTime   time.Duration

	incarnation, previous string
	restarts              int
	leaseEnd              time.Duration // 0 until the incarnation's first answer
	ended                 bool          // the incarnation is over, and its work is stopping
	leaving               bool
	seen                  int64
	hold                  map[string]int64
	tasks                 map[string]*task
	released              map[string]*task
	overdue               map[string]bool // released items whose call hasn't returned; no second call is started beside it
	hasNews               bool            // the daemon should hear something at once, so a request that is waiting there is ended
	askAt                 time.Duration   // unless there is news
	retryAt               time.Duration   // even if there is news
}

// task is an item that a worker has got.
type task struct {
	epoch    int64
	due      time.Duration // when it is started, or released if it is ending
	ending   bool          // it is never started again
	running  bool
	started  time.Duration
	failures int
	givenUp  string // the reason of the last failure, once there have been too many
}

type actionKind string

const (
	startCall   actionKind = "start"
	stopCall    actionKind = "stop"
	overdueCall actionKind = "overdue" // it has outlasted the stop time
)

type action struct {
	kind  actionKind
	item  string
	epoch int64
}

type workRequest struct {
	sent  time.Duration
	waits bool // whether the daemon may delay its answer

	Incarnation string            `json:"incarnation"`
	Previous    string            `json:"previous,omitempty"`
	Seen        int64             `json:"seen"`
	Released    map[string]int64  `json:"released,omitempty"`
	Failed      map[string]string `json:"failed,omitempty"`
	Max         *int              `json:"max,omitempty"`
	Lease       string            `json:"lease,omitempty"`
	StopTime    string            `json:"stopTime,omitempty"`
	Port        int               `json:"port,omitempty"`
	Address     string            `json:"address,omitempty"`
}

type workAnswer struct {
	Version       int64
	LeaseMillis   int64 // from before the request was sent
	Hold, Release map[string]int64
}

func newWorkRules(randomName string, stopTime time.Duration) *workRules {
	return &workRules{
		randomName: randomName, stopTime: stopTime, incarnation: randomName,
		tasks: map[string]*task{}, released: map[string]*task{}, overdue: map[string]bool{},
	}
}

func (r *workRules) advance(now time.Duration) (actions []action) {
	r.checkLease(now)
	for name, t := range r.tasks {
		if epoch, held := r.hold[name]; r.ended || r.leaving || !held || epoch != t.epoch {
			if !t.running {
				t.due = now
			} else if !t.ending {
				t.due = now + r.stopTime
				actions = append(actions, action{stopCall, name, t.epoch})
			}
			t.ending = true
		}
		switch {
		case now < t.due:
		case t.ending:
			if t.running {
				r.overdue[name] = true
				actions = append(actions, action{overdueCall, name, t.epoch})
			}
			delete(r.tasks, name)
			r.released[name], r.hasNews = t, true
		case r.overdue[name]:
			t.fail("an earlier call for this item hasn't returned", now)
		default:
			t.running, t.started, t.due = true, now, never
			actions = append(actions, action{startCall, name, t.epoch})
		}
	}
	if r.ended && len(r.tasks) == 0 && !r.leaving {
		r.restarts++
		r.previous, r.incarnation = r.incarnation, fmt.Sprint(r.randomName, "-", r.restarts)
		r.ended, r.leaseEnd, r.seen, r.hold = false, 0, 0, nil
		clear(r.released)
	}
	return actions
}

// advanceAt is when advance has something to do, unless an event comes first.
func (r *workRules) advanceAt() time.Duration {
	at := never
	if r.leaseEnd != 0 && !r.ended {
		at = r.leaseEnd
	}
	for _, t := range r.tasks {
		at = min(at, t.due)
	}
	return at
}

// returned notes that the call for an item has ended.
func (r *workRules) returned(name string, failure error, now time.Duration) {
	if r.overdue[name] {
		delete(r.overdue, name)
		return
	}
	t := r.tasks[name]
	t.running = false
	switch {
	case t.ending:
		t.due = now
	case failure != nil:
		if now-t.started >= time.Minute {
			t.failures = 0
		}
		t.fail(fmt.Sprint(failure), now)
	default:
		t.ending, t.due = true, max(now, t.started+time.Second) // a function that returns at once mustn't keep the leader busy
	}
}

func (t *task) fail(reason string, now time.Duration) {
	t.due = now + time.Second<<t.failures
	if t.failures++; t.failures == maxFailures {
		t.ending, t.givenUp = true, fmt.Sprintf("%.*s", maxReason, reason)
	}
}

func (r *workRules) leave() { r.hasNews, r.leaving = r.hasNews || !r.leaving, true }

// hasLeft says whether only the DELETE remains.
func (r *workRules) hasLeft() bool { return r.leaving && len(r.tasks) == 0 }

func (r *workRules) requestAt() time.Duration {
	switch {
	case r.ended:
		return never
	case r.hasNews:
		return r.retryAt
	}
	return max(r.retryAt, r.askAt)
}

// request adds the state to a worker's settings. Read the time before it is sent.
func (r *workRules) request(settings workRequest, now time.Duration) workRequest {
	request := settings
	request.sent, request.Incarnation, request.Previous, request.Seen = now, r.incarnation, r.previous, r.seen
	request.Released, request.Failed = map[string]int64{}, map[string]string{}
	for name, t := range r.released {
		if len(request.Released) == maxReleased {
			break
		}
		request.Released[name] = t.epoch
		if t.failures == maxFailures {
			request.Failed[name] = t.givenUp
		}
	}
	if r.leaving {
		request.Max = new(int)
	}
	request.waits = !r.hasNews && len(r.released) <= maxReleased
	for _, t := range r.tasks {
		request.waits = request.waits && !(t.ending && t.running)
	}
	r.hasNews, r.askAt = false, now+requestGap
	return request
}

func (r *workRules) answered(request workRequest, answer workAnswer, now time.Duration) {
	r.checkLease(now)
	leaseEnd := request.sent + time.Duration(answer.LeaseMillis)*time.Millisecond
	if r.ended || request.Incarnation != r.incarnation || answer.Version < r.seen || leaseEnd <= now {
		return
	}
	if answer.Version > r.seen {
		r.askAt = now // the leader waits for the version to be repeated
	}
	r.seen, r.hold, r.leaseEnd = answer.Version, answer.Hold, max(r.leaseEnd, leaseEnd)
	for name, t := range r.released {
		if answer.Hold[name] != t.epoch && answer.Release[name] != t.epoch {
			delete(r.released, name)
		}
	}
	for _, items := range []map[string]int64{answer.Hold, answer.Release} {
		for name, epoch := range items {
			if r.tasks[name] == nil && r.released[name] == nil {
				r.tasks[name] = &task{epoch: epoch, due: now} // advance starts it, or releases it if it isn't to be held
			}
		}
	}
}

func (r *workRules) failed(request workRequest, workerEnded bool, now time.Duration) {
	r.ended = r.ended || workerEnded && request.Incarnation == r.incarnation
	r.retryAt = now + retryPause
}

func (r *workRules) checkLease(now time.Duration) {
	r.ended = r.ended || r.leaseEnd != 0 && now >= r.leaseEnd
}
