package ringdaemon

import (
	"container/heap"
	"fmt"
	"math"
	"slices"
	"time"
)

const (
	never         = time.Duration(math.MaxInt64)
	maxReleased   = 256 // items in one request
	maxFailures   = 3
	earlyFailure  = 10 * time.Second       // work that fails after this long isn't tried again
	maxReason     = 100                    // characters
	requestGap    = 200 * time.Millisecond // between requests that are answered at once
	retryPause    = 250 * time.Millisecond
	refusalPause  = time.Second
	leavePatience = 10 * time.Second // beyond the stop time, for calls that haven't returned when the worker leaves

	quickReturn     = 10 * time.Second // work that ends by itself sooner than this has returned at once
	maxQuickReturns = 3                // so many are reported,
	quickReturnGap  = 10 * time.Minute // unless this much time lies between two of them
)

// workRules are the loop of docs/pool-protocol.md, without goroutines, sockets or a clock. After each event, advance says what to do.
// Times are readings of a clock that starts at 0 or later.
// The end of one call or timer never causes a pass over all items, because there may be 10,000.
type workRules struct {
	randomName string
	stopTime   time.Duration
	election   bool // the function is called once for each grant, also if it fails

	incarnation, previous string
	restarts              int
	leaseEnd              time.Duration // 0 until the incarnation's first answer
	ended                 bool          // the incarnation is over, and its work is stopping
	leaving               bool
	giveUpAt              time.Duration // set by the first advance after leave
	givenUp               bool          // it has waited long enough for its calls, and renews no more
	seen                  int64
	hold                  map[string]int64
	data                  map[string]string // of the items of hold
	holdChanged           bool              // since the last advance
	stoppedAll            bool              // ended or leaving, as of the last advance
	tasks                 map[string]*task
	timers                timers
	stuck                 int // how many tasks are stuck
	released              map[string]*task
	orphans               map[string]bool // items of earlier incarnations whose call hasn't returned
	hasNews               bool            // the daemon should hear something at once, so a request that is waiting there is ended
	askAt                 time.Duration   // unless there is news
	retryAt               time.Duration   // even if there is news
	quickReturns          int
	lastQuickReturn       time.Duration
}

// taskState is the state of a task. The comments say what happens when its time is up.
type taskState int

const (
	taskWaiting  taskState = iota // the call is started, for the first time or after a failure
	taskRunning                   // no time limit
	taskStopping                  // the call has been told to stop; it is stuck after the stop time
	taskStuck                     // the call has outlasted the stop time; no time limit
	taskFinished                  // the work has ended for good, or never began; the item is released
)

// task is an item that an incarnation has got.
type task struct {
	name     string
	epoch    int64
	state    taskState
	until    time.Duration // when the state's time is up
	index    int           // in timers, unless until is never
	started  time.Duration // the latest call
	failures int
	givenUp  string // why another worker should try the item; empty if it needn't
}

// timers is a heap of the tasks whose state has a time limit, the earliest first.
type timers []*task

func (h timers) Len() int           { return len(h) }
func (h timers) Less(i, j int) bool { return h[i].until < h[j].until }

func (h timers) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i, j
}

func (h *timers) Push(t any) {
	t.(*task).index = len(*h)
	*h = append(*h, t.(*task))
}

func (h *timers) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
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
	waits bool   // whether the daemon may delay its answer
	proof string // is added to the query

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
	Instance    string            `json:"instance,omitempty"` // only in elections
	Fallback    string            `json:"fallback,omitempty"` // only to a fallback: the host that the own daemon has named
}

type workAnswer struct {
	Version       int64
	LeaseMillis   int64 // from before the request was sent
	Hold, Release map[string]int64
	Data          map[string]string
	ProofSocket   string // where to connect for quick failover
	Obstacle      string // what keeps a candidate from leading, unless it only waits for its turn
}

func newWorkRules(randomName string, stopTime time.Duration) *workRules {
	return &workRules{
		randomName: randomName, stopTime: stopTime, incarnation: randomName, giveUpAt: never,
		tasks: map[string]*task{}, released: map[string]*task{}, orphans: map[string]bool{},
	}
}

func (r *workRules) advance(now time.Duration) (actions []action) {
	r.checkLease(now)
	if r.holdChanged || r.stoppedAll != (r.ended || r.leaving) {
		r.holdChanged, r.stoppedAll = false, r.ended || r.leaving
		for name, t := range r.tasks {
			switch epoch, held := r.hold[name]; {
			case held && epoch == t.epoch && !r.stoppedAll:
			case t.state == taskWaiting, t.state == taskFinished:
				r.enter(t, taskFinished, now)
			case t.state == taskRunning:
				r.enter(t, taskStopping, now+r.stopTime)
				actions = append(actions, action{stopCall, name, t.epoch})
			}
		}
	}
	for len(r.timers) > 0 && r.timers[0].until <= now {
		t := r.timers[0]
		switch name := t.name; {
		case t.state == taskFinished:
			heap.Pop(&r.timers)
			delete(r.tasks, name)
			r.released[name], r.hasNews = t, true
		case t.state == taskStopping:
			r.enter(t, taskStuck, never)
			actions = append(actions, action{overdueCall, name, t.epoch})
		case r.orphans[name]:
			r.giveUp(t, "an earlier call for this item hasn't returned", now+time.Second)
		default:
			t.started = now
			r.enter(t, taskRunning, never)
			actions = append(actions, action{startCall, name, t.epoch})
		}
	}
	if r.leaving {
		r.giveUpAt = min(r.giveUpAt, now+r.stopTime+leavePatience)
		r.givenUp = now >= r.giveUpAt
	} else if r.ended && r.stuck == len(r.tasks) {
		r.beginIncarnation()
	}
	return actions
}

func (r *workRules) beginIncarnation() {
	for name := range r.tasks {
		r.orphans[name] = true
	}
	clear(r.tasks)
	clear(r.released)
	r.restarts++
	r.previous, r.incarnation = r.incarnation, fmt.Sprint(r.randomName, "-", r.restarts)
	r.ended, r.leaseEnd, r.seen, r.hold, r.stuck = false, 0, 0, nil, 0
}

// advanceAt is when advance has something to do, unless an event comes first.
func (r *workRules) advanceAt() time.Duration {
	at := never
	if r.leaseEnd != 0 && !r.ended {
		at = r.leaseEnd
	}
	if !r.givenUp {
		at = min(at, r.giveUpAt)
	}
	if len(r.timers) > 0 {
		at = min(at, r.timers[0].until)
	}
	return at
}

// countReturn is called before returned, for work that has succeeded.
// It says whether it is time to report that the work keeps returning at once, which is so once in each series.
func (r *workRules) countReturn(name string, now time.Duration) bool {
	if t := r.tasks[name]; t == nil || t.state != taskRunning || now-t.started >= quickReturn {
		return false
	}
	if now-r.lastQuickReturn >= quickReturnGap {
		r.quickReturns = 0
	}
	r.quickReturns, r.lastQuickReturn = r.quickReturns+1, now
	return r.quickReturns == maxQuickReturns
}

// lapsed is called before returned, for a call that has found the lease over.
// That ends the incarnation, because a release would tell the leader that the work has ended by itself.
func (r *workRules) lapsed(name string) {
	if t := r.tasks[name]; t != nil && t.state == taskRunning {
		r.ended = true
	}
}

// returned notes that the call for an item has ended.
func (r *workRules) returned(name string, failure error, now time.Duration) {
	if r.orphans[name] {
		delete(r.orphans, name)
		return
	}
	switch t := r.tasks[name]; {
	case t.state != taskRunning:
		r.enter(t, taskFinished, now)
	case failure != nil && r.election:
		r.giveUp(t, reasonOf(failure), t.started+time.Second)
	case failure != nil && t.failures < maxFailures-1 && now-t.started < earlyFailure:
		t.failures++
		r.enter(t, taskWaiting, now+time.Duration(t.failures)*time.Second)
	case failure != nil:
		r.giveUp(t, reasonOf(failure), now)
	default:
		r.enter(t, taskFinished, t.started+time.Second) // a function that returns at once mustn't keep the leader busy
	}
}

func (r *workRules) enter(t *task, state taskState, until time.Duration) {
	if t.until != never {
		heap.Remove(&r.timers, t.index)
	}
	if t.state == taskStuck {
		r.stuck--
	}
	if state == taskStuck {
		r.stuck++
	}
	if t.state, t.until = state, until; until != never {
		heap.Push(&r.timers, t)
	}
}

func (r *workRules) giveUp(t *task, reason string, releaseAt time.Duration) {
	t.givenUp = fmt.Sprintf("%.*s", maxReason, masked(reason))
	r.enter(t, taskFinished, releaseAt)
}

func (r *workRules) leave() { r.hasNews, r.leaving = r.hasNews || !r.leaving, true }

// hasLeft says whether only the DELETE remains.
func (r *workRules) hasLeft() bool { return r.leaving && len(r.tasks) == 0 && len(r.orphans) == 0 }

// isOver says whether the worker has left, or waits no longer for its calls. In the second case it must not send the DELETE.
func (r *workRules) isOver() bool { return r.hasLeft() || r.givenUp }

func (r *workRules) requestAt() time.Duration {
	switch {
	case r.ended, r.givenUp:
		return never
	case r.hasNews:
		return r.retryAt
	}
	return max(r.retryAt, r.askAt)
}

// request adds the state to a worker's settings. Read the time before it is sent.
func (r *workRules) request(settings workRequest, now time.Duration) workRequest {
	request := settings
	request.sent, request.Incarnation, request.Seen = now, r.incarnation, r.seen
	if len(r.orphans) == 0 {
		request.Previous = r.previous // it frees all items of that incarnation at once
	}
	request.Released, request.Failed = map[string]int64{}, map[string]string{}
	for name, t := range r.released {
		if len(request.Released) == maxReleased {
			break
		}
		request.Released[name] = t.epoch
		if t.givenUp != "" {
			request.Failed[name] = t.givenUp
		}
	}
	if r.leaving {
		request.Max = new(int)
	}
	request.waits = !r.hasNews && len(r.released) <= maxReleased && !slices.ContainsFunc(r.timers, func(t *task) bool { return t.state == taskStopping })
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
	r.data, r.holdChanged = answer.Data, true
	for name, t := range r.released {
		if answer.Hold[name] != t.epoch && answer.Release[name] != t.epoch {
			delete(r.released, name)
		}
	}
	for _, items := range []map[string]int64{answer.Hold, answer.Release} {
		for name, epoch := range items {
			if r.tasks[name] == nil && r.released[name] == nil {
				r.tasks[name] = &task{name: name, epoch: epoch, until: never}
				r.enter(r.tasks[name], taskWaiting, now) // advance starts it, or releases it if it isn't to be held
			}
		}
	}
}

func (r *workRules) failed(request workRequest, workerEnded bool, now time.Duration) {
	r.ended = r.ended || workerEnded && request.Incarnation == r.incarnation
	r.retryAt = now + retryPause
}

// refused notes a refusal that the worker waits out. An incarnation that has never had a lease has nothing to stop, and is kept.
func (r *workRules) refused(request workRequest, now time.Duration) {
	r.failed(request, r.leaseEnd != 0, now)
	r.retryAt = now + refusalPause
}

func (r *workRules) checkLease(now time.Duration) {
	r.ended = r.ended || r.leaseEnd != 0 && now >= r.leaseEnd
}
