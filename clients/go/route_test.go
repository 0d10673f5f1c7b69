package ringdaemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"testing"
	"time"
)

// routed returns a ring with an ACTIVE registration "me" and other instances.
func routed(t *testing.T, replicas int, others ...string) (*FakeRing, *Registration) {
	ring := NewFakeRing(FakeOptions{Replicas: replicas})
	for _, id := range others {
		ring.Add(FakeInstance{ID: id})
	}
	me, err := ring.Register(patient(t), RegisterOptions{ID: "me"})
	check(t, err)
	check(t, leaveAtEnd(t, me).Ready(patient(t)))
	return ring, me
}

func keyOwnedBy(me *Registration, id string) string {
	for number := 0; ; number++ {
		if owner, _ := me.Client().Ring().Owner(fmt.Sprint(number)); owner.ID == id {
			return fmt.Sprint(number)
		}
	}
}

func here(context.Context) (string, error)                 { return "here", nil }
func there(_ context.Context, to Instance) (string, error) { return to.ID, nil }

// refusedConnection returns the error of net/http for a port that has just been closed.
func refusedConnection(t *testing.T) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	listener.Close()
	_, err = http.Post("http://"+listener.Addr().String(), "text/plain", nil)
	return fmt.Errorf("forwarding: %w", err)
}

func TestRouteCallsTheOwnerAndFollowsTheRing(t *testing.T) {
	ring, me := routed(t, 1, "other")
	theirs := keyOwnedBy(me, "other")
	expect(t, fmt.Sprintln(Route(patient(t), me, keyOwnedBy(me, "me"), here, there, RouteOptions{})), "here <nil>\n")
	expect(t, fmt.Sprintln(Route(patient(t), me, theirs, here, there, RouteOptions{})), "other <nil>\n")
	expect(t, fmt.Sprintln(Route(patient(t), me, theirs, here, func(context.Context, Instance) (string, error) {
		ring.Remove("other")
		return "", fmt.Errorf("409: %w", ErrNotOwner)
	}, RouteOptions{})), "here <nil>\n")
}

func TestRouteRepeatsOnlyCallsThatWereNotExecuted(t *testing.T) {
	_, me := routed(t, 1, "other")
	refused, cut := refusedConnection(t), &net.OpError{Op: "read", Err: errors.New("reset")}
	for _, one := range []struct {
		owner                string
		failure              error
		idempotent, repeated bool
	}{
		{"other", refused, false, true},
		{"other", cut, false, false},
		{"other", cut, true, true},
		{"other", io.ErrUnexpectedEOF, true, true},
		{"other", errors.New("500"), true, false},
		{"me", ErrNotOwner, false, true},
		{"me", refused, false, false},
		{"me", refused, true, true},
	} {
		calls := 0
		failOnce := func(context.Context) (int, error) {
			if calls++; calls == 1 {
				return 0, one.failure
			}
			return calls, nil
		}
		remote := func(ctx context.Context, _ Instance) (int, error) { return failOnce(ctx) }
		result, err := Route(patient(t), me, keyOwnedBy(me, one.owner), failOnce, remote, RouteOptions{Idempotent: one.idempotent})
		if one.repeated && result != 2 || !one.repeated && err != one.failure {
			t.Errorf("%v: got %d and %v", one, result, err)
		}
	}
}

func TestRouteGivesUpWithTheKeyTheInstanceAndTheCause(t *testing.T) {
	ring, me := routed(t, 1, "other")
	key, brief := keyOwnedBy(me, "other"), RouteOptions{Timeout: time.Millisecond}
	refuse := func(context.Context, Instance) (string, error) { return "", ErrNotOwner }
	_, err := Route(patient(t), me, key, here, refuse, brief)
	expectError(t, err, `"`+key+`"`, "last instance: other", "doesn't own the key")
	_, err = Route(impatient(t), me, key, here, refuse, RouteOptions{Timeout: time.Hour})
	expect(t, []bool{errors.Is(err, context.DeadlineExceeded), errors.Is(err, ErrNotOwner)}, "[true true]")

	ring.Remove("other")
	past := time.Now()
	me.validUntil.Store(&past)
	_, err = Route(patient(t), me, key, here, there, brief)
	expectError(t, err, "last instance: me", "hasn't confirmed this process")
}

func TestAProcessThatHasLeftPassesItsKeysOn(t *testing.T) {
	_, me := routed(t, 1, "other")
	key := keyOwnedBy(me, "me")
	me.stopClient() // so its last view shows it as ACTIVE, as that of a real daemon can
	check(t, me.Leave(patient(t)))
	expect(t, fmt.Sprintln(Route(patient(t), me, key, here, there, RouteOptions{})), "other <nil>\n")
}

func TestRouteAllReachesEachHolderOfTheLatestViewOnce(t *testing.T) {
	ring, me := routed(t, 4, "a", "b")
	var accepted []string
	refusals := 0
	check(t, RouteAll(patient(t), me, "key", func(context.Context) error {
		accepted = append(accepted, "me")
		ring.Add(FakeInstance{ID: "c"})
		return nil
	}, func(_ context.Context, to Instance) error {
		if to.ID == "b" && refusals < 2 {
			refusals++
			return ErrNotOwner
		}
		accepted = append(accepted, to.ID)
		return nil
	}, RouteOptions{}))
	slices.Sort(accepted)
	expect(t, accepted, "[a b c me]")
}

func TestRouteAllFails(t *testing.T) {
	_, me := routed(t, 2, "other")
	broken := func(context.Context, Instance) error { return io.EOF }
	expect(t, RouteAll(patient(t), me, "key", nothing, broken, RouteOptions{}), "EOF")
	_, alone := routed(t, 1)
	check(t, alone.Leave(patient(t)))
	expect(t, errors.Is(RouteAll(patient(t), alone, "key", nothing, broken, RouteOptions{Timeout: time.Millisecond}), ErrNoOwners), "true")
}
