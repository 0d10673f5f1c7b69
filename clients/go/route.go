package ringdaemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"syscall"
	"time"
)

const (
	defaultRouteTimeout = 10 * time.Second
	maxRoutePause       = 100 * time.Millisecond // a newer view ends the pause
)

// ErrNotOwner tells [Route] and [RouteAll] that an instance has refused a key and done nothing, so that they try again.
// Return it, wrapped or not, for a peer's 409 or 421.
var ErrNotOwner = errors.New("ringdaemon: the instance doesn't own the key")

// RouteOptions are those of [Route] and [RouteAll]. All are optional.
type RouteOptions struct {
	// Timeout is how long new attempts begin; default 10 s. Only ctx limits a call that is running.
	Timeout time.Duration
	// Idempotent says that a call may be executed twice. Then it is also repeated after an I/O error.
	Idempotent bool
}

// Route returns the result of local if this process owns the key, and otherwise that of remote for the owner. Both get ctx.
//
// It tries again, after a newer view or 100 ms, if the key has no owner, a function returns [ErrNotOwner], or remote couldn't connect.
// Any other error is returned, because the call may have been executed.
func Route[T any](ctx context.Context, me *Registration, key string,
	local func(context.Context) (T, error), remote func(context.Context, Instance) (T, error), options RouteOptions,
) (result T, err error) {
	r := newRouting(me, key, options)
	for {
		latest := me.client.latest.Load()
		owner, err := me.routable(me.client.Ring()).Owner(key)
		switch {
		case me.IsMine(key):
			if result, err = local(ctx); !r.failedAt(me.id, err) {
				return result, err
			}
		case err != nil:
			r.cause = err
		case owner.ID == me.id:
			r.failedAt(me.id, r.unconfirmed())
		default:
			if result, err = remote(ctx, owner); !r.failedAt(owner.ID, err) {
				return result, err
			}
		}
		if err := r.pause(ctx, latest); err != nil {
			return *new(T), err
		}
	}
}

// RouteAll is like [Route], for a write to all [Registration.Holders] of the key, one after the other. It returns nil when each holder
// of the latest view has accepted, and calls none again that has. After an error, some holders may have accepted.
func RouteAll(ctx context.Context, me *Registration, key string,
	local func(context.Context) error, remote func(context.Context, Instance) error, options RouteOptions,
) error {
	type process struct{ id, incarnation string } // a holder that has restarted has lost what it accepted
	r, accepted := newRouting(me, key, options), map[process]bool{}
	missing := func(view *Ring) (holders []Instance, done bool) {
		all := me.routable(view).Holders(key)
		holders = slices.DeleteFunc(all, func(one Instance) bool { return accepted[process{one.ID, view.Incarnation(one.ID)}] })
		return holders, len(all) > 0 && len(holders) == 0
	}
	for {
		view := me.client.latest.Load()
		holders, _ := missing(view)
		if r.cause = errors.New("the holders keep changing"); len(holders) == 0 {
			r.cause = ErrNoOwners
		}
		for _, holder := range holders {
			var err error
			switch {
			case holder.ID != me.id:
				err = remote(ctx, holder)
			case me.Holds(key):
				err = local(ctx)
			default:
				err = r.unconfirmed()
			}
			if err == nil {
				accepted[process{holder.ID, view.Incarnation(holder.ID)}] = true
			} else if !r.failedAt(holder.ID, err) {
				return err
			}
		}
		if _, done := missing(me.client.latest.Load()); done {
			return nil
		}
		if err := r.pause(ctx, view); err != nil {
			return err
		}
	}
}

// routable returns the view to route by. A process that has left gets no more views, and its last one may still show it as ACTIVE.
// It must then pass on the requests that it is still serving.
func (r *Registration) routable(view *Ring) *Ring {
	if r.ended() == nil || r.idIn(view) == "" {
		return view
	}
	without := *view
	without.Instances = slices.Clone(view.Instances)
	without.Instances[view.indexOf(r.id)].State = "LEAVING"
	without.roster = rosterOf(&without)
	return &without
}

// routing decides whether one call of Route or RouteAll tries again.
type routing struct {
	me       *Registration
	key      string
	options  RouteOptions
	deadline time.Time
	instance string // the last that failed
	cause    error
}

func newRouting(me *Registration, key string, options RouteOptions) *routing {
	return &routing{me: me, key: key, options: options, deadline: time.Now().Add(cmp.Or(options.Timeout, defaultRouteTimeout))}
}

// failedAt notes the result of a call, and says whether it is a failure after which the call may be repeated.
// A connection that local couldn't make leads somewhere else than to the owner, so it doesn't show that nothing was executed.
func (r *routing) failedAt(instance string, err error) bool {
	if err == nil {
		return false
	}
	r.instance, r.cause = instance, err
	return errors.Is(err, ErrNotOwner) || instance != r.me.id && neverConnected(err) || r.options.Idempotent && isIOError(err)
}

func (r *routing) unconfirmed() error {
	return errors.Join(fmt.Errorf("%w: the daemon hasn't confirmed this process", ErrNotOwner), r.me.Problem())
}

func neverConnected(err error) bool {
	var failed *net.OpError
	return errors.Is(err, syscall.ECONNREFUSED) || errors.As(err, &failed) && (failed.Op == "dial" || failed.Op == "proxyconnect")
}

func isIOError(err error) bool {
	var failed net.Error
	return errors.As(err, &failed) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

// pause waits for a newer view than the one that was tried. It returns an error if there is no time for another attempt.
func (r *routing) pause(ctx context.Context, tried *Ring) error {
	waiting, cancel := context.WithTimeout(ctx, min(maxRoutePause, time.Until(r.deadline)))
	defer cancel()
	_ = r.me.client.changed.await(waiting, func() bool { return r.me.client.latest.Load() != tried })
	if ctx.Err() == nil && time.Now().Before(r.deadline) {
		return nil
	}
	return fmt.Errorf("ringdaemon: can't route the key %q (%w); last instance: %s; last cause: %w",
		r.key, cmp.Or(ctx.Err(), context.DeadlineExceeded), cmp.Or(r.instance, "none"), r.cause)
}
