package ringdaemon

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// ageBeyondGrace is how much longer than a daemon's restart_grace its last view counts for IsMine and Holds.
	ageBeyondGrace = 10 * time.Second
	// maxWaitToServe limits Wait if its context doesn't: a program may open the port that its daemon checks only afterwards.
	maxWaitToServe = 10 * time.Second
)

var (
	errKeptForOwners  = errors.New("no instance can serve; using the last usable ring")
	errKeptForQuorums = errors.New("too few instances for a quorum; using the last usable ring")
)

// Options of a [Client]. All are optional. Without them, a client finds its daemon as the commands of ring-daemon do.
type Options struct {
	// URLs of daemons. The first is that of this host; others are used while it can't be reached.
	// Default: $RING_DAEMON_URL or http://127.0.0.1:7980.
	URLs []string
	// Token signs in. Default: the one in $RING_DAEMON_TOKEN_FILE, for daemons on loopback and at $RING_DAEMON_URL.
	// Without that variable, the daemon at 127.0.0.1:7980 gets /etc/ring-daemon/worker.token or operator.token.
	Token string
	// TLS is for https. On loopback the name in the certificate isn't compared, unless ServerName is set.
	// Default: $RING_DAEMON_CA_FILE, $RING_DAEMON_CERT_FILE and $RING_DAEMON_KEY_FILE.
	TLS *tls.Config
	// OnChange is called after each change, in the client's goroutine.
	OnChange func(before, after *Ring)
}

// Client follows a ring. While daemons restart or can't be reached, it keeps the last usable view.
type Client struct {
	lifetime context.Context
	name     string
	self     identity
	onChange func(before, after *Ring)
	ring     atomic.Pointer[Ring]
	latest   atomic.Pointer[Ring] // the daemon's view, never a kept one
	problem  atomic.Pointer[error]
	heard    atomic.Pointer[time.Time]
	hasView  atomic.Bool
	changed  signal // of the views, the listeners and the registration

	mutex     sync.Mutex
	listeners []*listener

	// Only for the goroutine that delivers views:
	published       *Ring // the view that ring was made from; a sign of life doesn't replace ring
	owners, quorums keeper
}

// identity is the instance that a client answers IsMine for.
type identity interface {
	// idIn returns the instance's ID, or "" if the view says nothing about it.
	idIn(view *Ring) string
	// confirmed says whether the process may work for the instance now.
	confirmed() bool
	// firstHandover is the earliest time for calling a listener.
	firstHandover() time.Time
}

// daemonsInstance is the identity of a client that hasn't registered.
type daemonsInstance struct{}

func (daemonsInstance) idIn(view *Ring) string   { return view.SelfID }
func (daemonsInstance) confirmed() bool          { return true }
func (daemonsInstance) firstHandover() time.Time { return time.Time{} }

// Follow starts to follow a ring, until ctx ends.
func Follow(ctx context.Context, ring string, options Options) *Client {
	c := newClient(ctx, ring, daemonsInstance{}, options.OnChange)
	go stream{c, daemonsOf(options), maxPause}.run()
	return c
}

func newClient(lifetime context.Context, ring string, self identity, onChange func(before, after *Ring)) *Client {
	c := &Client{lifetime: lifetime, name: ring, self: self, onChange: onChange}
	c.owners.isUsable, c.quorums.isUsable = hasOwners, hasQuorums
	c.latest.Store(&Ring{})
	c.choose(true)
	context.AfterFunc(lifetime, c.changed.notify)
	c.report(errors.New("no daemon has answered yet"))
	return c
}

// Ring returns the view in use. It is empty before the first.
func (c *Client) Ring() *Ring { return c.ring.Load() }

// IsMine says whether this host's instance is the first owner of a key. The client of a [Registration] answers for that instead.
// It never uses a kept view, and is false once the daemon has been away for its restart_grace and 10 s.
func (c *Client) IsMine(key string) bool {
	view, id := c.current()
	if id == "" {
		return false
	}
	owner, err := view.Owner(key)
	return err == nil && owner.ID == id
}

// Holds is like [Client.IsMine], but asks whether the instance is among the [Client.Holders].
func (c *Client) Holds(key string) bool {
	view, id := c.current()
	return id != "" && view.holds(id, key)
}

// Holders returns the [Ring.Holders] of a key in the daemon's latest view, never in a kept one.
func (c *Client) Holders(key string) []Instance { return c.latest.Load().Holders(key) }

// current returns the daemon's latest view and the own ID. The ID is empty if the process can't rely on the view.
func (c *Client) current() (*Ring, string) {
	heard := *c.heard.Load() // first, so that an old view is never taken with the time of a new one
	view := c.latest.Load()
	if time.Since(heard) >= view.restartGrace+ageBeyondGrace || !c.self.confirmed() {
		return view, ""
	}
	return view, c.self.idIn(view)
}

// freshFor is how much longer the latest view counts for IsMine, unless the daemon confirms it.
func (c *Client) freshFor() time.Duration {
	return c.latest.Load().restartGrace + ageBeyondGrace - time.Since(*c.heard.Load())
}

// Problem says why the view may be old, or why a hand-over listener fails.
// It is nil while a daemon is connected, lookups use its view, and listeners succeed.
func (c *Client) Problem() error {
	_, kept := c.Ring().older()
	problem := cmp.Or(*c.problem.Load(), kept)
	for _, one := range c.allListeners() {
		if failure := one.progress.Load().failure; failure != nil {
			problem = errors.Join(problem, failure)
		}
	}
	return problem
}

// Age is how long ago the daemon confirmed the view that lookups use: at most 10 s while there is no [Client.Problem].
func (c *Client) Age() time.Duration {
	if older, _ := c.Ring().older(); older != nil {
		return time.Since(older.confirmed)
	}
	return time.Since(*c.heard.Load())
}

// older returns the oldest kept view that lookups use, and why.
func (r *Ring) older() (*usable, error) {
	needed := r.forQuorums != nil && r.forQuorums.needed.Load()
	switch {
	case r.kept != nil && needed:
		return r.forQuorums, errKeptForOwners
	case r.kept != nil:
		return r.kept, errKeptForOwners
	case needed:
		return r.forQuorums, errKeptForQuorums
	}
	return nil, nil
}

func (c *Client) report(err error) { c.problem.Store(&err) }

// Wait waits until an instance serves, so that lookups work. It only fails if no view has arrived when ctx or the client ends.
// If ctx has no deadline, it returns at the latest 10 s after the first view.
func (c *Client) Wait(ctx context.Context) error {
	if err := c.changed.await(ctx, func() bool { return c.hasView.Load() || c.lifetime.Err() != nil }); !c.hasView.Load() {
		return errors.Join(cmp.Or(err, c.lifetime.Err()), c.Problem())
	}
	ctx, cancel := limited(ctx, maxWaitToServe)
	defer cancel()
	_ = c.changed.await(ctx, func() bool { return c.Ring().roster.ownersInRing > 0 }) // lookups say that nobody serves
	return nil
}

// accept takes the daemon's next view.
func (c *Client) accept(view *Ring, firstOfConnection bool) {
	slices.SortFunc(view.Instances, func(a, b Instance) int { return cmp.Compare(a.ID, b.ID) })
	view.prepare(c.latest.Load())
	inUse := c.Ring()
	c.latest.Store(view)
	c.choose(firstOfConnection)
	c.report(nil)
	c.hasView.Store(true)
	c.changed.notify()
	c.announce(inUse)
}

// signOfLife confirms the view, or ends the time for which an older one is kept.
func (c *Client) signOfLife() {
	before := c.Ring()
	c.choose(false)
	if c.Ring().kept != before.kept {
		c.announce(before)
	}
}

// choose publishes the daemon's view, or a kept one with the daemon's current leader.
func (c *Client) choose(firstOfConnection bool) {
	sent := c.latest.Load()
	now, view := time.Now(), *sent
	if kept := c.owners.update(sent, firstOfConnection, now); kept != nil {
		view = *kept.ring
		view.SelfID, view.LeaderID, view.Epoch, view.kept = sent.SelfID, sent.LeaderID, sent.Epoch, kept
	}
	view.forQuorums = c.quorums.update(sent, firstOfConnection, now)
	if before := c.Ring(); firstOfConnection || c.published != sent || view.kept != before.kept || view.forQuorums != before.forQuorums {
		c.published = sent
		c.ring.Store(&view)
	}
	c.heard.Store(&now)
}

func (c *Client) announce(before *Ring) {
	if c.onChange != nil {
		c.onChange(before, c.Ring())
	}
}
