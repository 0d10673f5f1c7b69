package ringdaemon

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"sync/atomic"
	"time"
)

// listTimeout is that of a request with a list. The voters store up to 4 MiB before the daemon answers.
const listTimeout = time.Minute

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
	// QuickFailover makes the items move at once when this process dies, if its daemon is on the same host.
	// The work must then stay in this process: a subprocess would run beside the next worker.
	QuickFailover bool
	// Items create the pool if there is none. They never change an existing pool: see [SetItems].
	Items []string
	// ItemsWithData are like Items, with the [Item.Data] of each name. The list has those of both fields.
	ItemsWithData map[string]string
	// KeepTrying makes Work wait out refusals, such as that of a pool that doesn't exist yet. It stops all items, logs the refusal,
	// and asks again every second. Only an invalid name or option still ends it.
	KeepTrying bool
}

// Item is an item of a pool, as one call of the worker's function gets it. Any goroutine can use it.
type Item struct {
	Name string
	// Epoch is higher with each grant. Give it to your storage, so that it can refuse a former worker.
	Epoch int64
	// Data is that of the item in the pool's list, or empty. A row of a table is a JSON object. Changed data comes with a new grant.
	Data string

	leaseEnd func() time.Duration
	ctx      context.Context
	stop     context.CancelFunc
	lapsed   *atomic.Bool // Held has found the lease over; a renewal may have arrived just before
}

func newItem(ctx context.Context, name, data string, epoch int64, leaseEnd func() time.Duration) *Item {
	ctx, stop := context.WithCancel(ctx)
	return &Item{name, epoch, data, leaseEnd, ctx, stop, new(atomic.Bool)}
}

// Held says whether the work may go on. Once it is false, it stays false.
// It reads the clock, so after a freeze it is false even before the item's context has been cancelled.
func (i *Item) Held() bool {
	if leaseClock() >= i.leaseEnd() {
		i.lapsed.Store(true)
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
	guard(func() error { return function(i.ctx, i) }, func(err error) {
		if i.ctx.Err() != nil && errors.Is(err, context.Canceled) {
			err = nil
		}
		i.stop()
		report(err)
	})
}

// Work makes this process a worker of a pool: it calls the function in a goroutine for each item that the process gets.
//
// The function's context is cancelled when the item is no longer held. If it returns nil earlier, the item is released.
// After an error or a panic in its first 10 s it is called again after 1 s and 2 s. Any other failure gives the item back.
// While the lease is renewed, an item moves only when its call has returned.
//
// When ctx ends, Work stops all items, leaves the pool and returns nil. If a call still runs 10 s after StopTime,
// Work stops renewing the lease and returns all the same. It keeps trying while the daemon is away,
// and returns an error if the daemon refuses the worker. It also logs that error, because "go Work(…)" would drop it.
func Work(ctx context.Context, pool string, function func(context.Context, *Item) error, options WorkOptions) error {
	if pool == "" || function == nil {
		return logged(errors.New("ringdaemon: Work needs a pool's name and a function"))
	}
	w, err := newWorker(fmt.Sprintf("the pool %q", pool), function, options)
	if err != nil {
		return logged(err)
	}
	w.log = slog.With("pool", pool, "id", w.id)
	at := &daemonGrantor{daemon: daemonsOf(options.Options)[0], path: poolPath(pool) + "/workers/" + url.PathEscape(w.id), log: w.log}
	if w.grantor = at; options.Items != nil || options.ItemsWithData != nil {
		w.grantor = &poolCreator{at, poolPath(pool), itemsBody("items", options.Items, options.ItemsWithData)}
	}
	w.run(ctx)
	return w.refusal
}

// poolCreator creates the pool before a worker's first renewal. It does so only once, so that a pool that is deleted stays deleted.
type poolCreator struct {
	*daemonGrantor
	poolPath string
	items    []byte // nil once the pool has existed
}

func (p *poolCreator) renew(ctx context.Context, request workRequest) (workAnswer, error) {
	if p.items != nil {
		if err := p.daemon.askWithin(ctx, listTimeout, "POST", p.poolPath, p.items, nil); err != nil {
			return workAnswer{}, fmt.Errorf("can't create the pool: %w", err)
		}
		p.items = nil
	}
	return p.daemonGrantor.renew(ctx, request)
}

// SetItems replaces the items of a pool, and creates the pool if there is none. It needs an operator's token.
// The daemon refuses an empty list, because that would stop all work.
func SetItems(ctx context.Context, pool string, items []string, options Options) error {
	return changeItems(ctx, "PUT", pool, itemsBody("items", items, nil), options)
}

// SetItemsWithData is like [SetItems], with the [Item.Data] of each name.
func SetItemsWithData(ctx context.Context, pool string, items map[string]string, options Options) error {
	return changeItems(ctx, "PUT", pool, itemsBody("items", nil, items), options)
}

// AddItems adds items to a pool. It needs an operator's token.
func AddItems(ctx context.Context, pool string, items []string, options Options) error {
	return changeItems(ctx, "PATCH", pool, itemsBody("add", items, nil), options)
}

// AddItemsWithData is like [AddItems], with the [Item.Data] of each name.
func AddItemsWithData(ctx context.Context, pool string, items map[string]string, options Options) error {
	return changeItems(ctx, "PATCH", pool, itemsBody("add", nil, items), options)
}

// RemoveItems removes items from a pool, which stops the work on them. It needs an operator's token.
// The daemon refuses to remove the last one.
func RemoveItems(ctx context.Context, pool string, items []string, options Options) error {
	return changeItems(ctx, "PATCH", pool, itemsBody("remove", items, nil), options)
}

func itemsBody(field string, names []string, data map[string]string) []byte {
	var withData []string
	for name := range data {
		withData = append(withData, name)
	}
	slices.Sort(withData) // so that the same map gives the same list
	items := []any{}
	for _, name := range slices.Concat(names, withData) {
		if data[name] == "" {
			items = append(items, name)
		} else {
			items = append(items, map[string]string{"name": name, "data": data[name]})
		}
	}
	var body bytes.Buffer
	encoder := json.NewEncoder(&body)
	encoder.SetEscapeHTML(false)                     // each & of a URL would take six bytes
	_ = encoder.Encode(map[string]any{field: items}) // strings can't fail
	return bytes.TrimSpace(body.Bytes())
}

func changeItems(ctx context.Context, method, pool string, body []byte, options Options) error {
	if pool == "" {
		return errors.New("ringdaemon: can't change the items of a pool without a name")
	}
	d := daemonsOf(options)[0]
	defer d.http.CloseIdleConnections()
	d.sendsEdits = true
	err := d.askWithin(ctx, listTimeout, method, poolPath(pool), body, nil)
	if refusalIn(err).code == http.StatusForbidden {
		err = fmt.Errorf("%w (give an operator's token in Options.Token or RING_DAEMON_TOKEN_FILE)", err)
	}
	if err != nil {
		return fmt.Errorf("ringdaemon: can't change the items of the pool %q: %w", pool, err)
	}
	return nil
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
	if err := d.ask(ctx, "GET", poolPath(pool)+"/items/"+url.PathEscape(item), nil, &found); err != nil {
		return Assignment{}, fmt.Errorf("ringdaemon: can't find the worker of %q in the pool %q: %w", masked(item), pool, err)
	}
	if found.Worker == "" {
		return Assignment{}, ErrNoWorker
	}
	return found, nil
}

func poolPath(pool string) string { return "/api/v1/pools/" + url.PathEscape(pool) }
