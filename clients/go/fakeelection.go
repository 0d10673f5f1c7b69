package ringdaemon

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// FakeElection runs a leader's function in unit tests, without a daemon. The test decides when it leads. Any goroutine can use it.
type FakeElection struct{ pool *FakePool }

// NewFakeElection returns an election in which the function doesn't lead yet.
func NewFakeElection(function func(context.Context, *Term) error) *FakeElection {
	announce("FakeElection", "leads")
	return &FakeElection{newFakePool(forItem(function))}
}

// Elect begins a term, and starts the function. Each term has a higher epoch. It panics if the last term hasn't been ended.
func (e *FakeElection) Elect() *Term {
	if e.elected() {
		panic("ringdaemon: the function leads already: call Depose first")
	}
	item := e.pool.Grant(leaderItem)
	return &Term{item.Epoch, item}
}

// Depose cancels the context of the term, and then does what [FakeElection.Wait] does.
func (e *FakeElection) Depose(ctx context.Context) error {
	if !e.elected() {
		return errNotElected
	}
	return e.pool.Revoke(ctx, leaderItem)
}

// Wait waits until the function has returned, and returns its error or its panic. A ctx without a deadline gets 60 s.
func (e *FakeElection) Wait(ctx context.Context) error {
	if !e.elected() {
		return errNotElected
	}
	return e.pool.Wait(ctx, leaderItem)
}

// Close deposes the function if it leads, and returns its error.
func (e *FakeElection) Close() error { return e.pool.Close() }

func (e *FakeElection) elected() bool { return len(e.pool.granted()) > 0 }

var errNotElected = errors.New("ringdaemon: the function doesn't lead: call Elect first")

// fakeRingElection is the election of a [FakeRing], whose mutex guards it.
type fakeRingElection struct {
	candidates []*fakeCandidate // in the order in which they are preferred
	leader     *fakeCandidate   // nil if nobody leads
	epoch      int64            // of the last term
	version    int64            // grows when a term begins or ends
	changed    signal
}

// fakeCandidate is the grantor of one candidate in a [FakeRing].
type fakeCandidate struct {
	id           string
	ring         *FakeRing
	registration *Registration
	seen         int64 // the last version that its worker has acted on
}

func (f fakeRegistrar) election(id string, of *Registration) grantor {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	c := &fakeCandidate{id: id, ring: f.FakeRing, registration: of}
	f.leadership.candidates = append(f.leadership.candidates, c)
	f.elect()
	return c
}

// elect gives a vacancy to the first candidate that is ACTIVE. It needs the mutex, as do isActive and withdraw.
func (f *FakeRing) elect() {
	e := &f.leadership
	if first := slices.IndexFunc(e.candidates, (*fakeCandidate).isActive); e.leader == nil && first >= 0 {
		e.leader, e.epoch, e.version = e.candidates[first], e.epoch+1, e.version+1
	}
	e.changed.notify()
}

func (c *fakeCandidate) isActive() bool {
	entry := c.ring.entries[c.registration.id]
	return entry != nil && entry.State == "ACTIVE" && c.registration.ended() == nil
}

func (c *fakeCandidate) withdraw() {
	e := &c.ring.leadership
	e.candidates = slices.DeleteFunc(e.candidates, func(other *fakeCandidate) bool { return other == c })
	if e.leader == c {
		e.leader, e.version = nil, e.version+1
	}
}

// awaitLeader waits until the term of an ACTIVE candidate has begun, or there is no such candidate.
func (f *FakeRing) awaitLeader(ctx context.Context) error {
	e := &f.leadership
	err := e.changed.await(ctx, func() bool {
		f.mutex.Lock()
		defer f.mutex.Unlock()
		return e.leader == nil || e.leader.isActive() && e.leader.seen == e.version
	})
	if err != nil {
		return fmt.Errorf("ringdaemon: the last leader's function hasn't returned: %w", err)
	}
	return nil
}

func (c *fakeCandidate) renew(ctx context.Context, request workRequest) (answer workAnswer, err error) {
	if err := errors.Join(
		require(isSegment(c.id) && strings.TrimSpace(c.id) == c.id && len(c.id) <= 128, "ID", c.id, "up to 128 bytes of printable characters"),
		checkAddress(request.Address, request.Port),
		checkDuration("Lease", request.Lease, 5*time.Second, 10*time.Minute),
		checkDuration("StopTime", request.StopTime, 0, time.Hour),
	); err != nil {
		return answer, &refusal{code: http.StatusBadRequest, status: "400 Bad Request", Detail: err.Error()}
	}
	e := &c.ring.leadership
	c.ring.mutex.Lock()
	if c.seen = max(c.seen, request.Seen); e.leader == c && request.Released[leaderItem] == e.epoch {
		c.withdraw()
		e.candidates = append(e.candidates, c)
	}
	c.ring.elect()
	c.ring.mutex.Unlock()
	err = e.changed.await(ctx, func() bool {
		c.ring.mutex.Lock()
		defer c.ring.mutex.Unlock()
		answer = workAnswer{Version: e.version, LeaseMillis: forever.Milliseconds()}
		if e.leader == c {
			answer.Hold = map[string]int64{leaderItem: e.epoch}
		}
		return !request.waits || e.version > request.Seen
	})
	return answer, err
}

func (c *fakeCandidate) leave(context.Context, string) error { return nil }

// close frees the lead, also if the function hangs, as the end of a real lease would.
func (c *fakeCandidate) close() {
	c.ring.mutex.Lock()
	defer c.ring.mutex.Unlock()
	c.withdraw()
	c.ring.elect()
}
