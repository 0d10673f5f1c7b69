package ringdaemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"
)

const (
	tokensPerWeight = 512
	maxWeight       = 32
	maxReplicas     = 16
	maxLabelBytes   = 1024
	maxText         = 256 // characters of an ID or zone
	forever         = 100 * 365 * 24 * time.Hour
)

// What a daemon accepts. The cases of ring-core/src/test/resources/client/fakes.txt are run against it and the fakes.
var (
	validJob     = regexp.MustCompile(`^\w[\w.@:-]{0,127}$`)
	validRing    = regexp.MustCompile(`^[[:alnum:]]([\w.-]{0,126}[[:alnum:]])?$`)
	validLabel   = regexp.MustCompile(`^[\w./-]{1,64}$`)
	validAddress = regexp.MustCompile(`^(?i)(https?://)?[\w.:%\[\]-]+/?$`)
	anyAddress   = regexp.MustCompile(`^(0\.0\.0\.0|[0:]*:[0:]*)$`)
)

// spreads go from the narrowest to the widest. The first stands for a spread that isn't set.
var spreads = []Spread{"", SpreadAnywhere, SpreadHosts, SpreadZones}

// states are those of a registration, in the order in which it has them.
var states = []string{"JOINING", "ACTIVE", "LEAVING"}

// FakeOptions describe a [FakeRing]. All are optional. Registrations can ask for more replicas and a wider spread.
type FakeOptions struct {
	Name     string // tokens follow from it; default "test"
	Replicas int    // default 1
	Spread   Spread // default [SpreadHosts]
}

// FakeInstance is an instance without a process, for [FakeRing.Add]. Only the ID is required.
type FakeInstance struct {
	ID      string
	Host    string // default: the ID
	Address string // default: the host
	Zone    string
	Labels  map[string]string
	Weight  int    // default 1
	State   string // JOINING, LEAVING, or by default ACTIVE
}

// FakeRing is a ring of applications for unit tests. It needs no daemon and no sockets, and places keys as a daemon would.
//
// Its clients and registrations are the real ones. They have each change when the call that made it returns, so Options.OnChange
// must not change the ring. Listeners run in their own goroutines: see [FakeRing.Settle].
// A function that returns no error panics if its arguments are wrong.
type FakeRing struct {
	options    FakeOptions
	mutex      sync.Mutex
	entries    map[string]*fakeEntry
	clients    []*Client
	added      int // gives each added instance another incarnation
	leadership fakeRingElection
}

type fakeEntry struct {
	FakeInstance
	incarnation string
	replicas    int
	spread      Spread
	failing     bool
	tokens      []uint32 // before conflicts are settled
}

// NewFakeRing returns a ring without instances.
func NewFakeRing(options FakeOptions) *FakeRing {
	options = FakeOptions{cmp.Or(options.Name, "test"), cmp.Or(options.Replicas, 1), cmp.Or(options.Spread, SpreadHosts)}
	must(checkLimits(0, options.Replicas, options.Spread))
	announce("FakeRing", "leads, and has a ring of its own")
	return &FakeRing{options: options, entries: map[string]*fakeEntry{}}
}

// Add adds an instance. One that has the same ID is replaced, as if its process had restarted.
func (f *FakeRing) Add(instance FakeInstance) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.added++
	must(f.set(&fakeEntry{FakeInstance: instance, incarnation: fmt.Sprint("added-", f.added)}))
}

// Remove takes an instance out of the ring without a hand-over. If it is a registration, that stops as if its process had died.
func (f *FakeRing) Remove(id string) { f.change(id, func(*fakeEntry) { delete(f.entries, id) }) }

// Fail kills the process of an instance: the instance is failing, and its ID is free. If it is a registration, that stops.
func (f *FakeRing) Fail(id string) { f.change(id, func(entry *fakeEntry) { entry.failing = true }) }

// Register is like the function [Register]. The process has a host of its own, and its listener is called without a delay.
func (f *FakeRing) Register(ctx context.Context, options RegisterOptions) (*Registration, error) {
	return f.RegisterOn(ctx, "", options)
}

// RegisterOn is like [FakeRing.Register], for processes that share a host.
func (f *FakeRing) RegisterOn(ctx context.Context, host string, options RegisterOptions) (*Registration, error) {
	return register(ctx, f.options.Name, options, fakeRegistrar{f, host})
}

// Client is like [Follow].
func (f *FakeRing) Client(ctx context.Context) *Client {
	client := newClient(ctx, f.options.Name, daemonsInstance{}, nil)
	fakeRegistrar{FakeRing: f}.feed(client)
	return client
}

// Settle waits until all listeners have finished the latest view, and a candidate of [Registration.Lead] leads if one can.
// A ctx without a deadline gets 60 s.
func (f *FakeRing) Settle(ctx context.Context) error {
	ctx, cancel := limited(ctx, defaultTimeout)
	defer cancel()
	for {
		f.mutex.Lock()
		var busy *Client
		if at := slices.IndexFunc(f.clients, func(c *Client) bool { return !c.settled() }); at >= 0 {
			busy = f.clients[at]
		}
		f.mutex.Unlock()
		if busy == nil {
			return f.awaitLeader(ctx)
		}
		if err := busy.changed.await(ctx, busy.settled); err != nil {
			id := busy.self.idIn(busy.latest.Load())
			return errors.Join(fmt.Errorf("ringdaemon: the hand-over listener of %q hasn't finished: %w", id, err), busy.Problem())
		}
	}
}

func (c *Client) settled() bool {
	latest := c.latest.Load()
	return c.lifetime.Err() != nil || c.self.idIn(latest) == "" || c.listenersFinished(func(view *Ring) bool { return view.layout == latest.layout })
}

func must(err error) {
	if err != nil {
		panic(fmt.Errorf("ringdaemon: %w", err))
	}
}

// announce keeps a fake that has got into a real program from going unnoticed.
func announce(fake, effect string) {
	slog.Warn("ringdaemon: " + fake + " is a fake for tests, and asks no daemon: each instance of this program " + effect)
}

// require returns an error unless a value is valid.
func require(valid bool, what string, value any, expected string) error {
	if valid {
		return nil
	}
	return fmt.Errorf("invalid %s %.80q: use %s", what, masked(fmt.Sprint(value)), expected)
}

func isPrintable(text string) bool {
	return !strings.ContainsFunc(text, func(c rune) bool { return unicode.In(c, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp) })
}

// isSegment says whether a text can be a part of a daemon's paths.
func isSegment(text string) bool {
	return strings.TrimSpace(text) != "" && text != "." && text != ".." && isPrintable(text)
}

func checkInstance(ring string, one FakeInstance) error {
	size := 0
	err := errors.Join(
		require(validRing.MatchString(ring), "name for a ring", ring, "1 to 128 letters, digits, dots, dashes and underscores, beginning and ending with a letter or digit"),
		require(isSegment(one.ID) && utf8.RuneCountInString(one.ID) <= maxText, "ID", one.ID, "1 to 256 printable characters, and not . or .."),
		require(isPrintable(one.Zone) && utf8.RuneCountInString(one.Zone) <= maxText, "zone", one.Zone, "up to 256 printable characters"),
	)
	for name, value := range one.Labels {
		size += len(name) + len(value)
		err = errors.Join(err, require(validLabel.MatchString(name) && isPrintable(value), "label", name, "a name of 1 to 64 letters, digits and . / - _, and a printable value"))
	}
	return errors.Join(err, require(size <= maxLabelBytes, "size of the labels", size, "up to 1024 bytes in total"))
}

// checkAddress and checkDuration accept what isn't set.
func checkAddress(address string, port int) error {
	valid := address == "" || validAddress.MatchString(strings.TrimSpace(address)) && !anyAddress.MatchString(address)
	return errors.Join(
		require(valid, "address", address, "the name or IP address at which other hosts reach the process"),
		require(port >= 0 && port <= 65535, "port", port, "a number from 1 to 65535"))
}

func checkDuration(what, text string, least, most time.Duration) error {
	value, _ := time.ParseDuration(text) // this package has written it
	return require(text == "" || value >= least && value <= most, what, value, fmt.Sprint(least, " to ", most))
}

func checkLimits(weight, replicas int, spread Spread) error {
	switch {
	case weight < 0 || weight > maxWeight:
		return fmt.Errorf("the weight must be from 1 to %d, not %d", maxWeight, weight)
	case replicas < 0 || replicas > maxReplicas:
		return fmt.Errorf("the number of replicas must be from 1 to %d, not %d", maxReplicas, replicas)
	case !slices.Contains(spreads, spread):
		return fmt.Errorf("the spread must be hosts, zones or anywhere, not %q", spread)
	}
	return nil
}

// derivedTokens are those of a registration: docs/dev/formats.md.
func derivedTokens(ring, id string, weight int) []uint32 {
	tokens := make([]uint32, weight*tokensPerWeight)
	for i := range tokens {
		tokens[i] = mixed(ring + "/" + id + "/" + strconv.Itoa(i))
	}
	slices.Sort(tokens)
	return slices.Compact(tokens)
}

func (f *FakeRing) change(id string, apply func(*fakeEntry)) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if f.entries[id] == nil {
		must(fmt.Errorf("the fake ring has no instance %q", id))
	}
	f.kill(id)
	apply(f.entries[id])
	f.publish()
}

// kill stops the registration that has an ID. A dead process must not hand over its keys. This and the next methods need the mutex.
func (f *FakeRing) kill(id string) {
	for _, client := range f.clients {
		if process, registered := client.self.(*Registration); registered && process.id == id {
			process.end(errors.New("the fake ring has killed the process"))
			process.stopClient()
		}
	}
}

// set adds the entry of a new incarnation.
func (f *FakeRing) set(entry *fakeEntry) error {
	entry.Host, entry.State, entry.Labels = cmp.Or(entry.Host, entry.ID), cmp.Or(entry.State, "ACTIVE"), maps.Clone(entry.Labels)
	if entry.ID == "" || !slices.Contains(states, entry.State) {
		return fmt.Errorf("an instance needs an ID and one of the states %v, but has %q and %q", states, entry.ID, entry.State)
	}
	if err := errors.Join(checkLimits(entry.Weight, entry.replicas, entry.spread), checkInstance(f.options.Name, entry.FakeInstance)); err != nil {
		return err
	}
	entry.tokens = derivedTokens(f.options.Name, entry.ID, cmp.Or(entry.Weight, 1))
	f.kill(entry.ID)
	f.entries[entry.ID] = entry
	f.publish()
	return nil
}

func (f *FakeRing) publish() {
	f.clients = slices.DeleteFunc(f.clients, func(client *Client) bool { return client.lifetime.Err() != nil })
	view := f.view()
	for _, client := range f.clients {
		own := view
		own.Instances = slices.Clone(view.Instances)
		client.accept(&own, false)
	}
	f.elect()
}

func (f *FakeRing) view() Ring {
	view := Ring{ReplicationFactor: f.options.Replicas, KeyHash: "mixed", restartGrace: forever, registrants: map[string]registrant{}}
	spread := f.options.Spread
	var entries []*fakeEntry
	for _, entry := range f.entries {
		entries = append(entries, entry)
		view.ReplicationFactor = max(view.ReplicationFactor, entry.replicas)
		spread = spreads[max(slices.Index(spreads, spread), slices.Index(spreads, entry.spread))]
	}
	view.ZoneAware = spread != SpreadAnywhere
	// A token that is claimed twice belongs to an instance that isn't LEAVING, and then to the smaller ID.
	rank := map[string]int{"LEAVING": 1}
	slices.SortFunc(entries, func(a, b *fakeEntry) int { return cmp.Or(rank[a.State]-rank[b.State], cmp.Compare(a.ID, b.ID)) })
	claimed := map[uint32]bool{}
	for _, entry := range entries {
		one := Instance{ID: entry.ID, Address: cmp.Or(entry.Address, entry.Host), Zone: entry.Zone, State: entry.State, Status: "healthy"}
		if spread == SpreadHosts || spread == SpreadZones && one.Zone == "" {
			one.Zone = entry.Host
		}
		if entry.failing {
			one.Status = "failing"
		}
		for _, token := range entry.tokens {
			if !claimed[token] {
				claimed[token], one.Tokens = true, append(one.Tokens, token)
			}
		}
		view.Instances = append(view.Instances, one)
		view.registrants[one.ID] = registrant{Incarnation: entry.incarnation, Host: entry.Host, Labels: entry.Labels}
	}
	return view
}

// fakeRegistrar is the daemon of one host of a [FakeRing].
type fakeRegistrar struct {
	*FakeRing
	host string
}

func (f fakeRegistrar) put(ctx context.Context, id string, request registrationRequest, wait time.Duration) (confirmation, error) {
	if wait > 0 { // a renewal has nothing to do: nothing expires, and each change of state comes in a request of its own
		<-ctx.Done()
		return confirmation{}, ctx.Err()
	}
	f.mutex.Lock()
	defer f.mutex.Unlock()
	switch entry := f.entries[id]; {
	case entry != nil && entry.incarnation == request.Incarnation:
		entry.State = states[max(slices.Index(states, entry.State), slices.Index(states, request.State))]
		f.publish()
	case entry != nil && !entry.failing || request.RegisteredAt != "":
		return confirmation{}, ErrIDTaken
	default:
		if err := errors.Join(checkAddress(request.Address, request.Port), checkDuration("TTL", request.TTL, time.Second, 10*time.Minute)); err != nil {
			return confirmation{}, setupError{err}
		}
		address := request.Address
		if request.Port != 0 {
			address = net.JoinHostPort(cmp.Or(address, f.host, id), strconv.Itoa(request.Port))
		}
		instance := FakeInstance{id, f.host, address, request.Zone, request.Labels, request.Weight, request.State}
		if err := f.set(&fakeEntry{FakeInstance: instance, incarnation: request.Incarnation, replicas: request.Replicas, spread: request.Spread}); err != nil {
			return confirmation{}, setupError{err}
		}
	}
	return confirmation{request.Incarnation, "earlier", forever.Milliseconds()}, nil
}

func (f fakeRegistrar) remove(_ context.Context, id, incarnation string) error {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if entry := f.entries[id]; entry != nil && entry.incarnation == incarnation {
		delete(f.entries, id)
		f.publish()
	}
	return nil
}

func (f fakeRegistrar) feed(client *Client) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.clients = append(f.clients, client)
	view := f.view()
	client.accept(&view, true)
}

func (fakeRegistrar) handoverDelay() time.Duration { return 0 }
