package ringdaemon

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

func (c *call) elect(epoch int) {
	c.reply(200, fmt.Sprintf(`{"version": %d, "leaseMillis": 600000, "hold": {"leader": %[1]d}, "release": {}}`, epoch))
}

// nextWith skips the requests whose body lacks a text.
func nextWith(t *testing.T, text string, calls <-chan *call) *call {
	t.Helper()
	for {
		if request := next(t, calls); strings.Contains(request.body, text) {
			return request
		}
	}
}

// leading returns a leader's function whose terms arrive in a channel.
func leading() (func(context.Context, *Term) error, <-chan *Term) {
	terms := make(chan *Term, 10)
	return func(ctx context.Context, term *Term) error {
		terms <- term
		<-ctx.Done()
		return ctx.Err()
	}, terms
}

func TestALeaderLeavesOnceItsFunctionHasReturned(t *testing.T) {
	s := newScripted(t)
	ctx, leave := context.WithCancel(patient(t))
	defer leave()
	function, terms := leading()
	result := start(t, func(context.Context) error {
		return Lead(ctx, "billing", function, LeadOptions{Options: s.options, ID: "me", Port: 80})
	})
	first := next(t, s.renewals)
	expect(t, first.line, "POST /api/v1/elections/billing/candidates/me?wait=3s&canFallBack=true")
	expect(t, first.body, `{"incarnation":"`+first.sent.Incarnation+`","seen":0,"lease":"15000ms","stopTime":"2000ms","port":80}`)
	first.elect(7)
	term := next(t, terms)
	expect(t, []any{term.Epoch, term.Held(), term.Wait(0)}, "[7 true true]")
	leave()
	removal := next(t, s.others)
	expect(t, []any{removal.line, term.Held()}, "[DELETE /api/v1/elections/billing/candidates/me?incarnation="+first.sent.Incarnation+" false]")
	removal.reply(204, "")
	check(t, next(t, result))
}

func TestALeaderThatPanicsGivesWayWithoutAnotherCall(t *testing.T) {
	s, calls := newScripted(t), make(chan int64, 10)
	start(t, func(ctx context.Context) error {
		return Lead(ctx, "billing", func(_ context.Context, term *Term) error {
			calls <- term.Epoch
			panic("broken")
		}, LeadOptions{Options: s.options})
	})
	next(t, s.renewals).elect(7)
	nextWith(t, `"released":{"leader":7},"failed":{"leader":"panic: broken"}`, s.renewals).elect(8)
	expect(t, []int64{next(t, calls), next(t, calls)}, "[7 8]")
}

func TestAFunctionThatKeepsReturningAtOnceIsLogged(t *testing.T) {
	logs := captureLog(t)
	me, err := NewFakeRing(FakeOptions{}).Register(patient(t), RegisterOptions{ID: "a"})
	check(t, err)
	check(t, leaveAtEnd(t, me).Ready(patient(t)))
	_, err = me.Lead(func(context.Context, *Term) error { return nil }, LeadOptions{})
	check(t, err)
	eventually(t, "it is logged", func() bool { return logs.count("keeps returning at once") == 1 })
}

func TestAWaitForTheDaemonIsLoggedOnce(t *testing.T) {
	away := answering(t, 503, `{"detail": "no leader"}`)
	function, _ := leading()
	for name, call := range map[string]func(context.Context){
		"can't get or renew the lease":  func(ctx context.Context) { Lead(ctx, "billing", function, LeadOptions{Options: away}) },
		"can't register yet":            func(ctx context.Context) { Register(ctx, "cache", RegisterOptions{Options: away}) },
		"no decision on the job's turn": func(ctx context.Context) { Once(ctx, "report", time.Hour, nothing, OnceOptions{Options: away}) },
	} {
		logs := captureLog(t)
		ctx, stop := context.WithCancel(patient(t))
		ended := start(t, func(context.Context) error { call(ctx); return nil })
		eventually(t, name, func() bool { return logs.count(name) > 0 })
		stop()
		check(t, next(t, ended))
		expect(t, logs.count(name), "1")
	}
}

func TestLeadReturnsRefusalsAndMistakes(t *testing.T) {
	function, _ := leading()
	refusing := answering(t, 422, `{"type": "/problems/election-refused", "detail": "a ring of daemons"}`)
	expectError(t, Lead(patient(t), "default", function, LeadOptions{Options: refusing}), `the election "default"`, "a ring of daemons")
	expectError(t, Lead(patient(t), "", function, LeadOptions{}), "the name of an election")
	expectError(t, Lead(patient(t), "billing", nil, LeadOptions{}), "StartCandidate")
}

func TestTheProblemOfACandidateIsTheObstacleInItsLatestAnswer(t *testing.T) {
	s := newScripted(t)
	function, terms := leading()
	c, err := StartCandidate(patient(t), "billing", function, LeadOptions{Options: s.options, ID: "me"})
	check(t, err)
	next(t, s.renewals).reply(200, `{"version": 1, "leaseMillis": 600000, "hold": {}, "release": {}, "obstacle": "its host is drained"}`)
	second := next(t, s.renewals)
	expectError(t, c.Problem(), `"me" doesn't lead: its host is drained`)
	second.elect(7)
	next(t, terms)
	check(t, c.Problem())
	next(t, s.renewals).refuse(400, "invalid")
	next(t, c.ended)
}

func TestACandidateWaitsOutRefusalsExceptForAnInvalidRequest(t *testing.T) {
	s := newScripted(t)
	function, terms := leading()
	c, err := StartCandidate(patient(t), "billing", function, LeadOptions{Options: s.options})
	check(t, err)
	next(t, s.renewals).refuse(403, "forbidden")
	second := next(t, s.renewals)
	expectError(t, c.Problem(), "detail of forbidden")
	second.elect(7)
	next(t, terms)
	expect(t, []any{c.Held(), c.Epoch(), c.Problem()}, "[true 7 <nil>]")
	next(t, s.renewals).refuse(409, "worker-id-taken")
	last := nextWith(t, "previous", s.renewals)
	expect(t, []any{c.Held(), c.Epoch()}, "[false 0]")
	last.refuse(400, "invalid")
	next(t, c.ended)
	expectError(t, c.Problem(), "detail of invalid")
	check(t, c.Leave(patient(t)))
}

func TestACandidateWithoutAFunctionKeepsTheLeadForTheStopTime(t *testing.T) {
	s, logs := newScripted(t), captureLog(t)
	const stopTime = 300 * time.Millisecond
	c, err := StartCandidate(patient(t), "billing", nil, LeadOptions{Options: s.options, StopTime: stopTime})
	check(t, err)
	next(t, s.renewals).elect(7)
	eventually(t, "it leads", c.Held)
	began := time.Now()
	expectError(t, c.Leave(impatient(t)), "hasn't left")
	expect(t, c.Held(), "false")
	next(t, s.others).reply(204, "")
	expect(t, time.Since(began) >= stopTime, "true")
	check(t, c.Leave(patient(t)))
	expect(t, logs.count("outlasted"), "0")
}

func TestARegistrationStandsWhileItIsActiveAndResignsBeforeItLeaves(t *testing.T) {
	s := newScripted(t)
	registered := s.register(RegisterOptions{ID: "me"})
	next(t, s.others).confirm(600_000)
	me := registered()
	function, terms := leading()
	_, err := me.Lead(function, LeadOptions{ID: "one"})
	check(t, err)
	joining := nextWith(t, `"instance":"me"`, s.renewals)
	expect(t, []any{joining.line, strings.Contains(joining.body, `"max":0`)}, "[POST /api/v1/elections/cache/candidates/one?wait=3s&canFallBack=true true]")

	s.show(me.Incarnation(), "ACTIVE", "healthy")
	ready := start(t, me.Ready)
	next(t, s.others).confirm(600_000)
	check(t, next(t, ready))
	nextWith(t, `"seen":0,"lease"`, s.renewals).elect(7)
	term := next(t, terms)

	left := start(t, me.Leave)
	removal := next(t, s.others)
	expect(t, []any{strings.HasPrefix(removal.line, "DELETE /api/v1/elections/"), term.Held(), me.state()}, "[true false ACTIVE]")
	removal.reply(204, "")
	nextWith(t, "LEAVING", s.others).confirm(600_000)
	next(t, s.others).reply(204, "")
	check(t, next(t, left))
	_, err = me.Lead(function, LeadOptions{})
	expectError(t, err, "has left the ring")
}

func TestFindLeader(t *testing.T) {
	find := func(status int, body string) (Leader, error) {
		return FindLeader(patient(t), "billing", answering(t, status, body))
	}
	leader, err := find(200, `{"leader": {"id": "a", "host": "h", "address": null, "instance": "i", "epoch": 7}}`)
	expect(t, []any{leader, err}, "[{a h  i 7} <nil>]")
	_, vacant := find(200, `{"leader": null}`)
	_, unknown := find(404, `{"type": "/problems/unknown-election"}`)
	expect(t, []bool{vacant == ErrNoLeader, unknown == ErrNoLeader}, "[true true]")
	_, err = find(404, "")
	expectError(t, err, "404")
}

func TestAFakeElectionElectsAndDeposes(t *testing.T) {
	election := NewFakeElection(func(ctx context.Context, term *Term) error {
		<-ctx.Done()
		return fmt.Errorf("term %d failed", term.Epoch)
	})
	expectError(t, election.Depose(patient(t)), "call Elect first")
	first := election.Elect()
	expectError(t, election.Wait(impatient(t)), "still runs")
	expectError(t, election.Depose(patient(t)), "term 1 failed")
	expect(t, []bool{first.Held(), election.Elect().Held()}, "[false true]")
	expectError(t, election.Close(), "term 2 failed")
}

func (f *FakeRing) candidate(t *testing.T, id string, function func(context.Context, *Term) error) (*Registration, *Candidate) {
	me, err := f.Register(patient(t), RegisterOptions{ID: id})
	check(t, err)
	c, err := leaveAtEnd(t, me).Lead(function, LeadOptions{})
	check(t, err)
	return me, c
}

func TestTheFirstActiveCandidateOfAFakeRingLeads(t *testing.T) {
	ring := NewFakeRing(FakeOptions{})
	function, _ := leading()
	a, first := ring.candidate(t, "a", function)
	b, second := ring.candidate(t, "b", function)
	c, third := ring.candidate(t, "c", function)
	epochs := func(want string) {
		t.Helper()
		check(t, ring.Settle(patient(t)))
		expect(t, []int64{first.Epoch(), second.Epoch(), third.Epoch()}, want)
	}
	epochs("[0 0 0]")
	check(t, errors.Join(b.Ready(patient(t)), a.Ready(patient(t)), c.Ready(patient(t))))
	epochs("[0 1 0]")
	check(t, b.Leave(patient(t)))
	epochs("[2 0 0]")
	ring.Fail("a")
	epochs("[0 0 3]")
	expectError(t, first.Problem(), "killed")

	_, err := c.Lead(function, LeadOptions{})
	expectError(t, err, "a candidate already")
	check(t, third.Leave(patient(t)))
	third, err = c.Lead(function, LeadOptions{})
	check(t, err)
	epochs("[0 0 4]")
}

func TestALeaderOfAFakeRingGivesWayWhenItReturnsAndCannotCallLeave(t *testing.T) {
	ring, self, refused := NewFakeRing(FakeOptions{}), make(chan *Registration, 1), make(chan error, 1)
	a, _ := ring.candidate(t, "a", func(ctx context.Context, _ *Term) error {
		select {
		case me := <-self:
			refused <- me.Leave(ctx)
		case <-ctx.Done():
		}
		return nil
	})
	function, terms := leading()
	b, _ := ring.candidate(t, "b", function)
	check(t, errors.Join(a.Ready(patient(t)), b.Ready(patient(t))))
	self <- a
	expectError(t, next(t, refused), "can't call Leave")
	expect(t, next(t, terms).Epoch, "2")
}
