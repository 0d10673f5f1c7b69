package ringdaemon

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"
)

// steered is a listener whose calls last until the test gives them a result.
type steered struct {
	calls   chan *Handover
	results chan error
}

func newSteered() steered { return steered{make(chan *Handover, 100), make(chan error, 100)} }

func (s steered) handle(ctx context.Context, change *Handover) error {
	s.calls <- change
	select {
	case err := <-s.results:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// finish lets the next call succeed, and returns its change.
func (s steered) finish(t *testing.T) *Handover {
	t.Helper()
	change := next(t, s.calls)
	s.results <- nil
	return change
}

func registerFake(t *testing.T, fake *FakeRing, options RegisterOptions) *Registration {
	t.Helper()
	me, err := fake.Register(patient(t), options)
	check(t, err)
	return leaveAtEnd(t, me)
}

func keyIn(ring *Ring, ranges Ranges) string {
	for i := 0; ; i++ {
		if ranges.Contains(ring.Token(fmt.Sprint(i))) {
			return fmt.Sprint(i)
		}
	}
}

func TestReadyAndLeaveWaitForTheListener(t *testing.T) {
	fake, listener := NewFakeRing(FakeOptions{}), newSteered()
	fake.Add(FakeInstance{ID: "a"})
	fake.Add(FakeInstance{ID: "b", State: "LEAVING"})
	fake.Add(FakeInstance{ID: "c"})
	fake.Fail("c")
	watcher := fake.Client(patient(t))
	me := registerFake(t, fake, RegisterOptions{ID: "me", OnHandover: listener.handle})
	state := func() string { return me.in(watcher.latest.Load()).State }

	first := next(t, listener.calls)
	key := keyIn(first.Ring, first.Gained)
	expect(t, first.Gained, watcher.Ring().Ranges("me").String())
	expect(t, ids(first.Peers), "a,b")
	expectError(t, me.Ready(impatient(t)), "the hand-over listener hasn't finished", "deadline")
	expect(t, []any{state(), me.IsMine(key), me.Holds(key), ids(me.Holders(key))}, "[JOINING false true me,a]")

	listener.results <- nil
	check(t, me.Ready(patient(t)))
	check(t, me.Ready(patient(t)))
	expect(t, []any{state(), me.IsMine(key), me.Holds(key), ids(me.Holders(key)), me.Problem()}, "[ACTIVE true true me <nil>]")
	expect(t, listener.finish(t).Gained, "")

	left := start(t, me.Leave)
	last := next(t, listener.calls)
	expect(t, []any{state(), last.Lost(key), ids(last.Holders(key)), me.Holds(key), len(left)}, "[LEAVING true a false 0]")
	expectError(t, me.Ready(patient(t)), "is leaving")
	listener.results <- nil
	check(t, next(t, left))
	check(t, me.Leave(patient(t)))
	expect(t, ids(watcher.Ring().Instances), "a,b,c")
	expectError(t, me.Ready(patient(t)), "has left")
}

func TestASlowListenerGetsOneChangeFromTheViewThatItFinished(t *testing.T) {
	fake, listener := NewFakeRing(FakeOptions{}), newSteered()
	for _, id := range []string{"a", "b", "c"} {
		fake.Add(FakeInstance{ID: id})
	}
	registerFake(t, fake, RegisterOptions{ID: "me", OnHandover: listener.handle})
	first := next(t, listener.calls)
	fake.Remove("a")
	fake.Remove("b")
	listener.results <- nil

	second := next(t, listener.calls)
	expect(t, ids(second.Peers), "c")
	expect(t, second.Gained, second.Ring.Ranges("me").minus(first.Gained).String())

	// Lost follows the latest view, and a change that was undone is still reported.
	key := keyIn(second.Ring, second.Gained)
	fake.Add(FakeInstance{ID: "a"})
	fake.Add(FakeInstance{ID: "b"})
	expect(t, second.Lost(key), "true")
	fake.Remove("a")
	fake.Remove("b")
	expect(t, second.Lost(key), "false")
	listener.results <- nil
	expect(t, listener.finish(t).Gained, "")
	check(t, fake.Settle(patient(t)))
	expect(t, len(listener.calls), "0")
}

func TestAListenerThatFailsOrPanicsIsCalledAgainWithTheSameGain(t *testing.T) {
	fake, listener, calls := NewFakeRing(FakeOptions{}), newSteered(), 0
	me := registerFake(t, fake, RegisterOptions{ID: "me", OnHandover: func(ctx context.Context, change *Handover) error {
		if calls++; calls == 1 {
			panic("broken")
		}
		return listener.handle(ctx, change)
	}})
	next(t, listener.calls)
	expectError(t, me.Problem(), "panic: broken")
	listener.results <- errors.New("the disk is full")
	expect(t, next(t, listener.calls).Gained, "0-4294967295")
	expectError(t, me.Ready(impatient(t)), "the disk is full")
	expectError(t, fake.Settle(impatient(t)), `"me"`, "the disk is full")
	listener.results <- nil
	check(t, me.Ready(patient(t)))
	check(t, me.Problem())
}

func TestLeaveRemovesTheInstanceAlsoIfTheListenerIsStuck(t *testing.T) {
	fake, stuck := NewFakeRing(FakeOptions{}), patient(t)
	me := registerFake(t, fake, RegisterOptions{OnHandover: func(context.Context, *Handover) error { <-stuck.Done(); return nil }})
	err := me.Leave(impatient(t))
	expectError(t, err, "the hand-over listener hasn't finished")
	expect(t, []any{errors.Is(err, context.DeadlineExceeded), ids(fake.Client(patient(t)).Ring().Instances)}, "[true ]")
}

func TestTheListenerCannotCallReadyOrLeave(t *testing.T) {
	me, errs := registerFake(t, NewFakeRing(FakeOptions{}), RegisterOptions{}), make(chan error, 10)
	me.Client().OnHandover(func(ctx context.Context, _ *Handover) error {
		errs <- errors.Join(me.Ready(ctx), me.Leave(ctx))
		return nil
	})
	expectError(t, next(t, errs), "can't call Ready", "can't call Leave")
	check(t, me.Leave(patient(t)))
}

func TestTheListenerOfADaemonsInstanceHearsOfChangesThatCanMoveKeys(t *testing.T) {
	client, listener := newClient(patient(t), "r", daemonsInstance{}, nil), newSteered()
	client.OnHandover(listener.handle)
	head := map[string]any{"replicationFactor": 1, "selfId": "a"}
	sendView(t, client, head, "a::ACTIVE:healthy:-:100", "b::ACTIVE:healthy:-:200")
	expect(t, listener.finish(t).Gained, "0-99,200-4294967295")

	head["leaderId"] = "b"
	sendView(t, client, head, "a::ACTIVE:healthy:-:100", "b::ACTIVE:suspect:-:200")
	check(t, client.changed.await(patient(t), client.settled))
	expect(t, len(listener.calls), "0")

	for _, step := range []struct{ b, gained string }{
		{"b::ACTIVE:healthy:-:150", "150-199"},
		{"b:2:ACTIVE:healthy:-:150", ""},
		{"b:2:ACTIVE:healthy:x:150", ""},
		{"b:2:ACTIVE:down:x:150", "100-149"},
	} {
		sendView(t, client, head, "a::ACTIVE:healthy:-:100", step.b)
		expect(t, listener.finish(t).Gained, step.gained)
	}
	head["keyHash"] = "mixed"
	sendView(t, client, head, "a::ACTIVE:healthy:-:100", "b:2:ACTIVE:down:x:150")
	expect(t, listener.finish(t).Gained, "0-4294967295")
}

func TestIsMineUsesNeitherAKeptNorAnOldView(t *testing.T) {
	client := unconnected()
	mineAfter := func(age time.Duration) bool {
		heard := time.Now().Add(-age)
		client.heard.Store(&heard)
		if client.IsMine("key") != client.Holds("key") {
			t.Errorf("IsMine and Holds differ after %v", age)
		}
		return client.IsMine("key")
	}
	head := map[string]any{"replicationFactor": 1, "selfId": "a"}
	expect(t, mineAfter(0), "false")
	sendView(t, client, head, "a::ACTIVE:healthy:-:100")
	expect(t, []bool{mineAfter(0), mineAfter(15 * time.Second)}, "[true false]")

	head["restartGraceMillis"] = 60_000
	sendView(t, client, head, "a::ACTIVE:healthy:-:100")
	check(t, client.receive([]byte(`{"instances": []}`), false, true))
	expect(t, []bool{mineAfter(40 * time.Second), mineAfter(70 * time.Second)}, "[true false]")

	sendView(t, client, head, "a::LEAVING:healthy:-:100")
	kept, _ := client.Ring().Owner("key")
	expect(t, []any{kept.ID, mineAfter(0), len(client.Holders("key"))}, "[a false 0]")
}

func TestWaitReturnsWhenAnInstanceServesOrTimeRunsOutWithAView(t *testing.T) {
	client, head := unconnected(), map[string]any{"replicationFactor": 1}
	expectError(t, client.Wait(impatient(t)), "no daemon has answered")
	sendView(t, client, head, "a::JOINING:healthy:-:100")
	waited, short := start(t, client.Wait), impatient(t)
	check(t, client.Wait(short))
	expect(t, []any{short.Err(), len(waited)}, "[context deadline exceeded 0]")
	sendView(t, client, head, "a::ACTIVE:healthy:-:100")
	check(t, next(t, waited))
}
