package ringdaemon

import (
	"context"
	"errors"
	"runtime"
	"sync/atomic"
	"testing"
)

func TestTheFirstFailureAndEachNewRefusalAreLogged(t *testing.T) {
	away, busy, forbidden, unknown := errors.New("away"), &refusal{code: 503}, &refusal{code: 403, Detail: "a"}, &refusal{code: 404, Detail: "b"}
	var failures loggedFailures
	var logged []bool
	for _, err := range []error{away, busy, forbidden, away, forbidden, unknown} {
		logged = append(logged, failures.add(err))
	}
	expect(t, logged, "[true false true false false true]")
}

func TestAClientLogsARefusalAndItsWaitEndsWithIt(t *testing.T) {
	logs := captureLog(t)
	ctx, stop := context.WithCancel(patient(t))
	defer stop()
	client := Follow(ctx, "cache", answering(t, 403, `{"detail": "not your ring"}`))
	waited := start(t, func(context.Context) error { return client.Wait(context.Background()) })
	eventually(t, "the refusal is logged", func() bool { return logs.count("not your ring") == 1 })
	stop()
	expectError(t, next(t, waited), "context canceled")
}

func TestAListenerIsCalledAgainAfterGoexit(t *testing.T) {
	logs := captureLog(t)
	var calls atomic.Int32
	me, err := NewFakeRing(FakeOptions{}).Register(patient(t), RegisterOptions{ID: "me", OnHandover: func(context.Context, *Handover) error {
		if calls.Add(1) == 1 {
			runtime.Goexit()
		}
		return nil
	}})
	check(t, err)
	check(t, leaveAtEnd(t, me).Ready(patient(t)))
	expect(t, logs.count("runtime.Goexit"), "1")
}
