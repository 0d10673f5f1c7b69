package ringdaemon

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"
)

// FakePool runs a worker's function in unit tests, without a daemon. The test decides which items it holds.
// Nothing is tried again. Any goroutine can use it.
type FakePool struct {
	function func(context.Context, *Item) error
	mutex    sync.Mutex
	epoch    int64
	calls    map[string]*fakeCall
}

type fakeCall struct {
	item     *Item
	returned chan struct{}
	err      error
}

// NewFakePool returns a pool that has granted nothing yet.
func NewFakePool(function func(context.Context, *Item) error) *FakePool {
	announce("FakePool", "works on all items that it grants")
	return newFakePool(function)
}

func newFakePool(function func(context.Context, *Item) error) *FakePool {
	return &FakePool{function: function, calls: map[string]*fakeCall{}}
}

// Grant starts the function for an item. Each grant has a higher epoch. It panics if the item is granted already, or no pool can have it.
func (p *FakePool) Grant(name string) *Item { return p.GrantWithData(name, "") }

// GrantWithData is like [FakePool.Grant], for an item that has data.
func (p *FakePool) GrantWithData(name, data string) *Item {
	must(errors.Join(
		require(isSegment(name) && strings.TrimSpace(name) == name && len(name) <= 200, "item", name, "1 to 200 bytes of printable characters, without spaces at the ends, and not . or .."),
		require(len(data) <= 1024 && !strings.Contains(data, "\x00"), "data of the item", name, "up to 1 KiB, without the character NUL")))
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.calls[name] != nil {
		panic(fmt.Sprintf("ringdaemon: %q is granted already: revoke it first", masked(name)))
	}
	p.epoch++
	one := &fakeCall{item: newItem(context.Background(), name, data, p.epoch, func() time.Duration { return never }), returned: make(chan struct{})}
	p.calls[name] = one
	go one.item.run(p.function, func(err error) {
		one.err = err
		close(one.returned)
	})
	return one.item
}

// Revoke cancels the context of an item, and then does what [FakePool.Wait] does.
func (p *FakePool) Revoke(ctx context.Context, name string) error {
	if one := p.granted()[name]; one != nil {
		one.item.stop()
	}
	return p.Wait(ctx, name)
}

// Wait waits until the function has returned, and returns its error or its panic. A ctx without a deadline gets 60 s.
func (p *FakePool) Wait(ctx context.Context, name string) error {
	one := p.granted()[name]
	if one == nil {
		return fmt.Errorf("ringdaemon: %q isn't granted: call Grant first", masked(name))
	}
	ctx, cancel := limited(ctx, defaultTimeout)
	defer cancel()
	select {
	case <-one.returned:
	case <-ctx.Done():
		return fmt.Errorf("ringdaemon: the work on %q still runs, but must return once its context has ended: %w", masked(name), ctx.Err())
	}
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.calls[name] == one {
		delete(p.calls, name)
	}
	return one.err
}

// Close revokes all items, and returns their errors.
func (p *FakePool) Close() (err error) {
	for name := range p.granted() {
		err = errors.Join(err, p.Revoke(context.Background(), name))
	}
	return err
}

func (p *FakePool) granted() map[string]*fakeCall {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return maps.Clone(p.calls)
}
