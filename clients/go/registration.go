package ringdaemon

import (
	"cmp"
	"context"
	secure "crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	defaultTTL    = 10 * time.Second
	maxRenewWait  = 3 * time.Second
	minRenewGap   = 100 * time.Millisecond // between requests that are answered at once
	maxRenewPause = 500 * time.Millisecond // after a failure
	claimPause    = 250 * time.Millisecond
	maxNumberedID = 256
)

var (
	// ErrIDTaken means that another process has registered the ID.
	ErrIDTaken = errors.New("another process has the ID")

	errLeft = errors.New("the process has left the ring")
)

// Spread says where the replicas of a key lie.
type Spread string

// Replicas lie on different hosts, in different zones, or just on different instances.
const (
	SpreadHosts    Spread = "hosts"
	SpreadZones    Spread = "zones"
	SpreadAnywhere Spread = "anywhere"
)

// RegisterOptions describe a process to [Register]. All are optional.
type RegisterOptions struct {
	// Options say how to reach daemons. The registration is kept by the first.
	Options
	// ID decides which keys the process gets. Default: HOSTNAME-PORT, or without a port the first HOSTNAME-N that is free.
	ID string
	// Address is the host at which others reach the process. Default: that of the daemon, or the caller's if it is on another host.
	Address string
	Port    int
	Zone    string            // default: that of the daemon
	Weight  int               // its share of the keys, from 1 to 32; default 1
	Labels  map[string]string // 1 KiB in total
	// Replicas is the number of owners of each key, from 1 to 16; default 1. Where instances differ, the most counts.
	Replicas int
	// Spread is [SpreadHosts] by default. Where instances differ, the widest counts.
	Spread Spread
	// TTL is how long the instance keeps its keys if the process stops renewing, from 1 s to 10 min; default 10 s.
	TTL time.Duration
	// OnHandover moves data: see [Handover] and [Client.OnHandover]. Its first call comes a second after registering, and gains all keys that it holds.
	OnHandover func(context.Context, *Handover) error
}

// Registration makes this process an instance of a ring of applications, and renews that in the background. Any goroutine can use it.
//
// It is JOINING at first, ACTIVE after [Registration.Ready], and LEAVING during [Registration.Leave]. If another process takes
// its ID, as can happen after a partition, it is lost for good. A process that exits without Leave counts as crashed.
type Registration struct {
	id, incarnation string
	ttl             time.Duration
	registrar       registrar
	registered      time.Time
	client          *Client
	stopClient      context.CancelFunc
	renewing        context.Context // its cause says why the registration has ended
	end             context.CancelCauseFunc
	renewalsEnded   chan struct{}
	validUntil      atomic.Pointer[time.Time]
	leaveOnce       sync.Once
	leaveResult     error

	mutex          sync.Mutex
	request        registrationRequest // the next one
	sent, answered uint64              // numbers of requests: the last, and the highest that was confirmed
	outage         error               // why renewals fail

	candidacy sync.Mutex // guards the next fields
	candidate *Candidate // of the last call of Lead
	leaving   bool       // Leave was called; the state follows when the candidate has left
}

// Register adds this process to a ring as JOINING, and creates the ring if it is new. Call [Registration.Ready] when it can serve.
//
// While the daemon can't be reached or another process has the ID, it tries for twice the TTL. $RING_DAEMON_WAIT, such as 5m,
// sets another time for a daemon that is away or starting. ctx only limits this call: the registration lasts until [Registration.Leave].
func Register(ctx context.Context, ring string, options RegisterOptions) (*Registration, error) {
	if ring == "" {
		return nil, errors.New("ringdaemon: can't register in a ring without a name")
	}
	return register(ctx, ring, options, daemonRegistrar{ring, daemonsOf(options.Options)})
}

func register(ctx context.Context, ring string, options RegisterOptions, at registrar) (*Registration, error) {
	incarnation, err := randomName()
	if err != nil {
		return nil, err
	}
	r := &Registration{incarnation: incarnation, ttl: cmp.Or(options.TTL, defaultTTL), registrar: at, renewalsEnded: make(chan struct{})}
	r.request = registrationRequest{
		Incarnation: r.incarnation, State: "JOINING", Address: options.Address, Port: options.Port, Zone: options.Zone,
		Weight: options.Weight, Labels: maps.Clone(options.Labels), Replicas: options.Replicas, Spread: options.Spread,
	}
	if options.TTL != 0 {
		r.request.TTL = options.TTL.String()
	}
	if err := r.claim(ctx, ring, options.ID); err != nil {
		return nil, fmt.Errorf("ringdaemon: can't register %q in the ring %q: %w", r.id, ring, err)
	}
	r.registered = time.Now()
	lifetime, stop := context.WithCancel(context.WithoutCancel(ctx))
	r.client, r.stopClient = newClient(lifetime, ring, r, options.OnChange), stop
	r.renewing, r.end = context.WithCancelCause(context.Background())
	at.feed(r.client)
	go r.renew()
	if options.OnHandover != nil {
		r.client.OnHandover(options.OnHandover)
	}
	return r, nil
}

// randomName names an incarnation, or a job's run.
func randomName() (string, error) {
	random := make([]byte, 12)
	if _, err := secure.Read(random); err != nil {
		return "", fmt.Errorf("ringdaemon: can't get random numbers: %w", err)
	}
	return hex.EncodeToString(random), nil
}

// claim chooses the ID, and sends the first request until it is confirmed.
func (r *Registration) claim(ctx context.Context, ring, given string) error {
	host, err := os.Hostname()
	if given == "" && err != nil {
		return fmt.Errorf("this host has no name, so set RegisterOptions.ID: %w", err)
	}
	wait, err := daemonWait(2 * r.ttl)
	if err != nil {
		return err
	}
	numbered := given == "" && r.request.Port == 0
	daemonDeadline, idDeadline := time.Now().Add(wait), time.Now().Add(2*r.ttl)
	for number, waited := 1, false; ; {
		r.id = cmp.Or(given, fmt.Sprint(host, "-", cmp.Or(r.request.Port, number)))
		err := r.put(ctx, 0)
		switch taken := errors.Is(err, ErrIDTaken); {
		case err == nil || isFinal(err):
			return err
		case taken && numbered && number == maxNumberedID:
			return fmt.Errorf("all IDs up to this one are taken, so set RegisterOptions.ID: %w", err)
		case taken && numbered:
			number++
		case taken && time.Now().After(idDeadline), !taken && time.Now().After(daemonDeadline):
			return err
		default:
			if !waited && ctx.Err() == nil {
				slog.Warn("ringdaemon: can't register yet, and will keep trying", "ring", ring, "id", r.id, "error", err)
			}
			if waited = true; !sleep(ctx, claimPause) {
				return errors.Join(ctx.Err(), err)
			}
			if !taken {
				idDeadline = time.Now().Add(2 * r.ttl)
			}
		}
	}
}

// put sends the registration once. The answer to the request that was sent last says how long it is valid.
func (r *Registration) put(ctx context.Context, wait time.Duration) error {
	r.mutex.Lock()
	r.sent++
	number, request, began := r.sent, r.request, time.Now()
	r.mutex.Unlock()
	if wait > 0 {
		request.handover = r.handoverProgress()
	}
	answer, err := r.registrar.put(ctx, r.id, request, wait)
	if err != nil {
		return err
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if number > r.answered {
		until := began.Add(time.Duration(answer.ValidMillis) * time.Millisecond)
		r.answered, r.request.RegisteredAt, r.outage = number, answer.RegisteredAt, nil
		r.validUntil.Store(&until)
	}
	return nil
}

// handoverProgress is what renewals tell the daemon, which waits for "done" when its host is drained.
func (r *Registration) handoverProgress() string {
	listeners, view := r.client.allListeners(), r.client.latest.Load()
	switch {
	case len(listeners) == 0:
		return "none"
	// A listener keeps the keys that have no holder, so it is only done if another instance serves.
	case r.idIn(view) != "" && !r.in(view).Healthy() && hasOwners(view) &&
		r.client.listenersFinished(func(finished *Ring) bool { return finished.layout == view.layout }):
		return "done"
	case slices.ContainsFunc(listeners, func(one *listener) bool { return one.progress.Load().failure != nil }):
		return "failing"
	}
	return "pending"
}

// renew always keeps a request waiting at the daemon, which notices by its end that the process has died.
func (r *Registration) renew() {
	defer close(r.renewalsEnded)
	defer r.client.changed.notify()
	var logged loggedFailures
	for failures := 0; r.renewing.Err() == nil; {
		began := time.Now()
		err := r.put(r.renewing, min(maxRenewWait, r.ttl/3))
		switch {
		case r.renewing.Err() != nil:
		case err == nil:
			failures, logged = 0, loggedFailures{}
			sleep(r.renewing, minRenewGap-time.Since(began))
		case errors.Is(err, ErrIDTaken):
			r.lose(err)
		default:
			r.mutex.Lock()
			r.outage = fmt.Errorf("can't renew the registration: %w", err)
			r.mutex.Unlock()
			if logged.add(err) {
				slog.Warn("ringdaemon: can't renew the registration, and will keep trying", "ring", r.client.name, "id", r.id, "error", err)
			}
			if failures++; failures > 1 {
				longest := min(minRenewGap<<min(failures-1, 3), maxRenewPause)
				sleep(r.renewing, longest/2+time.Duration(rand.Int63n(int64(longest/2))))
			}
		}
	}
}

func (r *Registration) lose(cause error) {
	lost := fmt.Errorf("the registration is lost, and the process must register again: %w", cause)
	if r.end(lost); r.ended() == lost {
		slog.Error("ringdaemon: the registration is lost, and the process must register again", "ring", r.client.name, "id", r.id, "error", cause)
	}
}

// ended says why the registration is no longer renewed, or is nil.
func (r *Registration) ended() error { return context.Cause(r.renewing) }

// advance moves to a later state, and tells the daemon at once. If that fails, the renewals carry the state and report the cause.
func (r *Registration) advance(ctx context.Context, state string) {
	r.mutex.Lock()
	changes := r.request.State != state && r.request.State != "LEAVING"
	if changes {
		r.request.State = state
	}
	r.mutex.Unlock()
	if changes && r.ended() == nil {
		defer r.client.changed.notify()
		if err := r.put(ctx, 0); errors.Is(err, ErrIDTaken) {
			r.lose(err)
		}
	}
}

func (r *Registration) state() string {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return r.request.State
}

// Ready makes the instance ACTIVE, so that it owns keys. First it waits until the ring shows the instance as healthy, and the listener
// has finished such a view. If ctx ends before that, the instance stays JOINING, and the error says what Ready was waiting for.
//
// A ctx without a deadline gets 60 s. Ready can be called again, but not by the listener.
func (r *Registration) Ready(ctx context.Context) error {
	if ctx.Value(insideListener{}) == r.client {
		return errors.New("ringdaemon: the hand-over listener can't call Ready, which waits for it")
	}
	ctx, cancel := limited(ctx, defaultTimeout)
	defer cancel()
	var err error
	if r.state() == "JOINING" {
		healthy := func(view *Ring) bool { return r.in(view).Healthy() }
		err = r.await(ctx, "healthy", func() bool { return healthy(r.client.latest.Load()) && r.client.listenersFinished(healthy) })
	}
	if err == nil {
		r.advance(ctx, "ACTIVE")
		err = r.await(ctx, "ACTIVE", func() bool { return r.state() == "LEAVING" || r.in(r.client.latest.Load()).State == "ACTIVE" })
	}
	if err == nil && r.state() == "LEAVING" {
		err = errors.New("the process is leaving the ring")
	}
	if err != nil {
		return fmt.Errorf("ringdaemon: %q isn't ready: %w", r.id, err)
	}
	return nil
}

// Leave first ends the candidacy of [Registration.Lead].
// It makes the instance LEAVING, and waits until the listener has finished a view that shows that. Then it removes the instance and
// stops the client. If ctx ends first, it removes the instance all the same, and returns an error with the cause.
//
// A ctx without a deadline gets 60 s. Further calls return what the first did. The listener and the leader's function can't call Leave.
func (r *Registration) Leave(ctx context.Context) error {
	if ctx.Value(insideListener{}) == r.client {
		return errors.New("ringdaemon: the hand-over listener can't call Leave, which waits for it")
	}
	if ctx.Value(insideTerm{}) == r {
		return errors.New("ringdaemon: the leader's function can't call Leave, which waits for it")
	}
	r.leaveOnce.Do(func() {
		if err := r.leave(ctx); err != nil {
			r.leaveResult = fmt.Errorf("ringdaemon: %q didn't leave in order: %w", r.id, err)
		}
	})
	return r.leaveResult
}

func (r *Registration) leave(ctx context.Context) (err error) {
	ctx, cancel := limited(ctx, defaultTimeout)
	defer cancel()
	r.candidacy.Lock()
	r.leaving = true
	candidate := r.candidate
	r.candidacy.Unlock()
	if candidate != nil {
		err = candidate.Leave(ctx)
	}
	if r.ended() == nil {
		r.advance(ctx, "LEAVING")
		err = errors.Join(err, r.await(ctx, "LEAVING", func() bool {
			return r.client.listenersFinished(func(view *Ring) bool { return r.in(view).State == "LEAVING" })
		}))
	}
	r.end(errLeft)
	<-r.renewalsEnded
	if r.ended() == errLeft {
		if failed := r.registrar.remove(context.WithoutCancel(ctx), r.id, r.incarnation); failed != nil && !errors.Is(failed, ErrIDTaken) {
			err = errors.Join(err, fmt.Errorf("the instance stays in the ring until it expires: %w", failed))
		}
	}
	r.stopClient()
	for _, one := range r.client.allListeners() {
		_ = r.client.changed.await(ctx, one.stopped.Load) // a listener that ignores its context is left behind
	}
	return err
}

// await waits for a condition, which is about views in which the instance is as wanted. It fails if ctx or the registration ends.
func (r *Registration) await(ctx context.Context, wanted string, condition func() bool) error {
	err := r.client.changed.await(ctx, func() bool { return r.ended() != nil || condition() })
	if err == nil || r.ended() != nil {
		return r.ended()
	}
	missing := "the ring doesn't show it as " + wanted
	if own := r.in(r.client.latest.Load()); own.State == wanted || wanted == "healthy" && own.Healthy() {
		missing = "the hand-over listener hasn't finished"
	}
	return errors.Join(fmt.Errorf("%s: %w", missing, err), r.Problem())
}

// Problem says why the registration has ended or can't be renewed, why the ring doesn't count its instance as healthy,
// and what [Client.Problem] says. It is nil if all is well.
func (r *Registration) Problem() error {
	if err := r.ended(); err != nil {
		return err
	}
	var unhealthy error
	if view := r.client.latest.Load(); r.idIn(view) != "" && !r.in(view).Healthy() {
		unhealthy = fmt.Errorf("the instance is %s: %s", r.in(view).Status, view.registrants[r.id].reason)
	}
	r.mutex.Lock()
	outage := r.outage
	r.mutex.Unlock()
	return errors.Join(outage, unhealthy, r.client.Problem())
}

// ID is that of the instance.
func (r *Registration) ID() string { return r.id }

// Incarnation is random, and tells this process from others that have or had its ID.
func (r *Registration) Incarnation() string { return r.incarnation }

// Client follows the ring until [Registration.Leave].
func (r *Registration) Client() *Client { return r.client }

// IsMine says whether this process is the first owner of a key. It is false once the daemon's last confirmation has run out.
// Each side of a partition takes all keys, so this isn't a lock.
func (r *Registration) IsMine(key string) bool { return r.client.IsMine(key) }

// Holds is like [Registration.IsMine], but asks whether this process is among the holders. Refuse to store other keys.
func (r *Registration) Holds(key string) bool { return r.client.Holds(key) }

// Holders returns the instances to write a key to: see [Client.Holders].
func (r *Registration) Holders(key string) []Instance { return r.client.Holders(key) }

// in returns the instance of this process in a view, or an empty one.
func (r *Registration) in(view *Ring) Instance {
	if r.idIn(view) == "" {
		return Instance{}
	}
	return view.Instances[view.indexOf(r.id)]
}

func (r *Registration) idIn(view *Ring) string {
	if view.Incarnation(r.id) != r.incarnation {
		return ""
	}
	return r.id
}

func (r *Registration) confirmed() bool {
	select {
	case <-r.renewing.Done():
		return false
	default:
		return time.Until(*r.validUntil.Load()) > 0
	}
}

func (r *Registration) firstHandover() time.Time {
	return r.registered.Add(r.registrar.handoverDelay())
}
