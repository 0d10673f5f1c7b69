package ringdaemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"time"
)

// leaderItem is the only item of an election, which is a pool in all else.
const leaderItem = "leader"

// ErrNoLeader means that nobody leads an election at the moment.
var ErrNoLeader = errors.New("ringdaemon: the election has no leader")

var errCandidateLeft = errors.New("ringdaemon: the candidate has left the election")

// LeadOptions describe a candidate. All are optional.
type LeadOptions struct {
	// Options say how to reach the daemon. Only the first URL is used. [Registration.Lead] uses those of the registration instead.
	Options
	ID string // default: HOSTNAME-PID
	// Address and Port are where others reach the leader: see [FindLeader]. The default address is that of the host.
	Address string
	Port    int
	// Lease is how long a term goes on without an answer of the leading daemon; default 15 s.
	Lease time.Duration
	// StopTime is how long the function may take to return once its context has ended; default 2 s.
	StopTime time.Duration
	// QuickFailover makes the next candidate lead at once when this process dies, if its daemon is on the same host.
	// The work must then stay in this process: a subprocess would run beside the next leader.
	QuickFailover bool
}

// Term is the time for which a process leads, as one call of the leader's function gets it. Any goroutine can use it.
type Term struct {
	// Epoch is higher with each term. Give it to your storage, so that it can refuse a former leader.
	Epoch int64

	item *Item
}

// Held says whether the process still leads. Once it is false, it stays false.
// It reads the clock, so after a freeze it is false even before the term's context has been cancelled.
func (t *Term) Held() bool { return t.item.Held() }

// Wait sleeps, but only while the process leads. It returns [Term.Held].
func (t *Term) Wait(duration time.Duration) bool { return t.item.Wait(duration) }

// forItem makes a leader's function that of a worker.
func forItem(function func(context.Context, *Term) error) func(context.Context, *Item) error {
	return func(ctx context.Context, item *Item) error { return function(ctx, &Term{item.Epoch, item}) }
}

// Lead makes this process a candidate of an election, and calls the function once for each term in which it leads.
// The first candidate creates the election.
//
// The function's context is cancelled when the term ends. If it returns earlier, fails or panics, the process gives way to
// another candidate, and stays a candidate itself. While the lease is renewed, the next term begins only when the call has returned.
//
// When ctx ends, Lead leaves the election and returns nil. It waits for the function, and returns and logs a refusal, as [Work] does.
func Lead(ctx context.Context, election string, function func(context.Context, *Term) error, options LeadOptions) error {
	if function == nil {
		return logged(errors.New("ringdaemon: Lead needs a function; for a candidate without one, use StartCandidate"))
	}
	w, err := newCandidacy(election, function, options)
	if err != nil {
		return logged(err)
	}
	w.grantor = electionAt(daemonsOf(options.Options)[0], election, w.id)
	w.run(ctx)
	return w.refusal
}

// newCandidacy returns the worker of a candidate, which still needs its grantor. The function may be nil.
func newCandidacy(election string, function func(context.Context, *Term) error, options LeadOptions) (*worker, error) {
	if election == "" {
		return nil, errors.New("ringdaemon: a candidate needs the name of an election")
	}
	lingers := function == nil
	if lingers {
		function = func(ctx context.Context, _ *Term) error {
			<-ctx.Done()
			time.Sleep(cmp.Or(options.StopTime, defaultStopTime)) // for what the program began while Held was true
			return nil
		}
	}
	w, err := newWorker(fmt.Sprintf("the election %q", election), forItem(function),
		WorkOptions{ID: options.ID, Address: options.Address, Port: options.Port, Lease: options.Lease, StopTime: options.StopTime, QuickFailover: options.QuickFailover})
	if err != nil {
		return nil, err
	}
	w.log, w.lingers, w.rules.election = slog.With("election", election, "id", w.id), lingers, true
	return w, nil
}

func electionPath(election string) string { return "/api/v1/elections/" + url.PathEscape(election) }

func electionAt(d *daemon, election, candidate string) *daemonGrantor {
	path := electionPath(election) + "/candidates/" + url.PathEscape(candidate)
	return &daemonGrantor{daemon: d, path: path, log: slog.With("election", election, "id", candidate)}
}

// Candidate takes part in an election in the background. Any goroutine can use it.
//
// A refusal ends its term, is logged and shown by [Candidate.Problem], and the candidate asks again every second.
// Only an invalid name or option ends it for good.
type Candidate struct {
	worker   *worker
	lifetime context.Context // its cause says why the candidate has left
	stop     context.CancelCauseFunc
	ended    chan struct{}
}

// StartCandidate is like [Lead], but runs in the background until ctx ends or [Candidate.Leave] is called.
//
// The function may be nil. Then ask [Candidate.Held] before each step of the work, and finish each step within StopTime:
// the candidate keeps the lead for that long after Held has turned false.
func StartCandidate(ctx context.Context, election string, function func(context.Context, *Term) error, options LeadOptions) (*Candidate, error) {
	w, err := newCandidacy(election, function, options)
	if err != nil {
		return nil, err
	}
	w.grantor = electionAt(daemonsOf(options.Options)[0], election, w.id)
	return startCandidate(ctx, w), nil
}

func startCandidate(ctx context.Context, w *worker) *Candidate {
	c := &Candidate{worker: w, ended: make(chan struct{})}
	c.lifetime, c.stop = context.WithCancelCause(ctx)
	w.keepTrying = true
	go func() {
		defer close(c.ended)
		w.run(c.lifetime)
		c.stop(w.refusal)
	}()
	return c
}

// insideTerm is the key of a value in the context of a function given to [Registration.Lead]. The value is the registration.
type insideTerm struct{}

// Lead is like [StartCandidate], for the election that has the name of the ring. Its leader is the leader of the ring.
// The process can lead while its instance is ACTIVE. The candidacy ends when the registration leaves or is lost.
//
// A registration has one candidate at a time.
func (r *Registration) Lead(function func(context.Context, *Term) error, options LeadOptions) (*Candidate, error) {
	w, err := newCandidacy(r.client.name, function, options)
	if err != nil {
		return nil, err
	}
	r.candidacy.Lock()
	defer r.candidacy.Unlock()
	switch {
	case r.leaving || r.ended() != nil:
		return nil, fmt.Errorf("ringdaemon: %q can't lead: %w", r.id, cmp.Or(r.ended(), errLeft))
	case r.candidate != nil && !r.candidate.hasEnded():
		return nil, fmt.Errorf("ringdaemon: %q is a candidate already: call Leave on that candidate first", r.id)
	}
	w.grantor, w.settings.Instance = r.registrar.election(w.id, r), r.id
	joining := r.state() == "JOINING"
	if joining {
		w.settings.Max = new(int)
	}
	c := startCandidate(context.WithValue(r.renewing, insideTerm{}, r), w)
	if r.candidate = c; joining {
		go func() {
			if r.client.changed.await(c.lifetime, func() bool { return r.state() == "ACTIVE" }) == nil {
				w.post(func() { w.settings.Max, w.rules.hasNews = nil, true })
			}
		}()
	}
	return c, nil
}

// ID is that of the candidate, as [FindLeader] returns it.
func (c *Candidate) ID() string { return c.worker.id }

// Held says whether this process leads. It reads the clock, like [Term.Held].
func (c *Candidate) Held() bool { return c.Epoch() != 0 }

// Epoch is the [Term.Epoch] while this process leads, and otherwise 0.
func (c *Candidate) Epoch() int64 {
	if term := c.worker.newest.Load(); term != nil && term.Held() {
		return term.Epoch
	}
	return 0
}

// Problem says why the candidate has ended, why its last request failed, or what keeps it from leading, such as a drained host.
// It is nil while the candidate leads or waits for its turn.
func (c *Candidate) Problem() error {
	if problem := c.worker.problem.Load(); problem != nil && c.lifetime.Err() == nil {
		return *problem
	}
	return context.Cause(c.lifetime)
}

// Leave ends the term, waits for the function, and leaves the election, so that another candidate leads at once.
// After an error, that may have to wait for the end of the lease. If ctx ends first, the candidate goes on leaving in the background.
func (c *Candidate) Leave(ctx context.Context) error {
	c.stop(errCandidateLeft)
	select {
	case <-c.ended:
	case <-ctx.Done():
	}
	err := ctx.Err()
	if c.hasEnded() {
		err = c.worker.unclean
	}
	if err != nil {
		return fmt.Errorf("ringdaemon: %q hasn't left %s: %w", c.worker.id, c.worker.place, err)
	}
	return nil
}

func (c *Candidate) hasEnded() bool {
	select {
	case <-c.ended:
		return true
	default:
		return false
	}
}

// Leader names the process that leads an election.
type Leader struct {
	ID       string
	Host     string
	Address  string // empty if the candidate has none
	Instance string // its ID in the ring, if it leads through [Registration.Lead]
	Epoch    int64
}

// FindLeader asks the first daemon who leads. While nobody does, the error is [ErrNoLeader].
// The answer is a hint for reaching the leader. Only [Term.Held] and [Candidate.Held] allow a process to act as one.
func FindLeader(ctx context.Context, election string, options Options) (Leader, error) {
	if election == "" {
		return Leader{}, errors.New("ringdaemon: FindLeader needs the name of an election")
	}
	d := daemonsOf(options)[0]
	defer d.http.CloseIdleConnections()
	var answer struct{ Leader Leader }
	err := d.ask(ctx, "GET", electionPath(election), nil, &answer)
	if err != nil && refusalIn(err).Type != "/problems/unknown-election" {
		return Leader{}, fmt.Errorf("ringdaemon: can't find the leader of %q: %w", election, err)
	}
	if answer.Leader.ID == "" {
		return Leader{}, ErrNoLeader
	}
	return answer.Leader, nil
}
