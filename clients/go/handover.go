package ringdaemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"
)

// Handover is a change of the ring, as a listener gets it. The listener fetches the gained ranges from all peers.
// Then it sends the lost keys to their holders, and deletes those that are still lost.
type Handover struct {
	Gained Ranges     // held in Ring, but not in the last view that the listener finished; at first, all that is held
	Peers  []Instance // all other healthy instances of Ring, in any state
	Ring   *Ring
	client *Client
}

// Lost says whether the own instance doesn't hold a key. It uses the latest view, which may be newer than Ring, so ask again before you delete.
func (h *Handover) Lost(key string) bool {
	view := h.client.latest.Load()
	return !view.holds(h.client.self.idIn(view), key)
}

// Holders returns the [Ring.Holders] of a key in the latest view. If there are none, keep the key.
func (h *Handover) Holders(key string) []Instance { return h.client.Holders(key) }

// OnHandover adds a listener for the keys of this host's instance, or of the [Registration] whose client this is.
// A client that only follows a ring of applications has no instance, so its listeners are never called.
//
// The listener has a goroutine of its own. It is called for the first view, and whenever keys may have moved since the last view
// that it finished; a slow listener gets several changes as one. If it returns an error or panics, that is logged and shown by
// [Client.Problem], and it is called again after a pause of 0.1 to 2 s. Its context ends when the client stops.
func (c *Client) OnHandover(handle func(context.Context, *Handover) error) {
	one := &listener{client: c, handle: handle}
	one.progress.Store(&progress{finished: &Ring{}})
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.listeners = append(c.listeners, one)
	go one.run()
}

func (c *Client) allListeners() []*listener {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.listeners
}

// listenersFinished says whether the last view that each listener finished meets a condition.
func (c *Client) listenersFinished(condition func(view *Ring) bool) bool {
	for _, one := range c.allListeners() {
		if !condition(one.progress.Load().finished) {
			return false
		}
	}
	return true
}

// insideListener is the key of a value in a listener's context. The value is the listener's client.
type insideListener struct{}

type listener struct {
	client   *Client
	handle   func(context.Context, *Handover) error
	progress atomic.Pointer[progress]
	stopped  atomic.Bool
}

type progress struct {
	finished *Ring  // the view of the last call that succeeded; empty before the first
	held     Ranges // in that view
	failure  error  // of the last call
}

func (l *listener) run() {
	c := l.client
	defer c.changed.notify()
	defer l.stopped.Store(true)
	ctx := context.WithValue(c.lifetime, insideListener{}, c)
	var view *Ring
	due := func() bool {
		view = c.latest.Load()
		return c.self.idIn(view) != "" && view.layout != l.progress.Load().finished.layout
	}
	sleep(ctx, time.Until(c.self.firstHandover()))
	for pause := firstPause; c.changed.await(ctx, due) == nil && ctx.Err() == nil; {
		if l.handOver(ctx, view) {
			pause = firstPause
		} else {
			sleep(ctx, pause)
			pause = min(2*pause, maxPause)
		}
	}
}

// handOver calls the listener for a view, and says whether it succeeded.
func (l *listener) handOver(ctx context.Context, view *Ring) bool {
	id, last := l.client.self.idIn(view), l.progress.Load()
	held, heldBefore := view.Ranges(id), last.held
	if view.KeyHash != last.finished.KeyHash {
		heldBefore = nil // the same ranges have other keys now
	}
	change := &Handover{Gained: held.minus(heldBefore), Ring: view, client: l.client}
	for _, one := range view.Instances {
		if one.ID != id && one.Healthy() {
			change.Peers = append(change.Peers, one)
		}
	}
	defer l.client.changed.notify()
	err := l.call(ctx, change)
	if err == nil {
		l.progress.Store(&progress{finished: view, held: held})
		return true
	}
	stack := ""
	if crash, panicked := err.(*panicError); panicked {
		stack, err = "\n"+crash.stack, errors.New(crash.message) // the stack differs from call to call
	}
	failure := fmt.Errorf("the hand-over listener failed: %w", err)
	if ctx.Err() == nil && (last.failure == nil || last.failure.Error() != failure.Error()) {
		slog.Warn("ringdaemon: the hand-over listener failed and will be called again", "ring", l.client.name, "error", err.Error()+stack)
	}
	l.progress.Store(&progress{last.finished, last.held, failure})
	return false
}

// call gives the listener a goroutine for this call, so that runtime.Goexit doesn't end the hand-overs.
func (l *listener) call(ctx context.Context, change *Handover) error {
	result := make(chan error, 1)
	go guard(func() error { return l.handle(ctx, change) }, func(err error) { result <- err })
	return <-result
}
