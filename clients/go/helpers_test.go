package ringdaemon

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"
	"time"
)

// TestMain keeps the settings and tokens of this host out of the tests. Most tests cause failures, so the log is dropped.
func TestMain(m *testing.M) {
	for _, name := range []string{"URL", "TOKEN_FILE", "CA_FILE", "CERT_FILE", "KEY_FILE"} {
		os.Unsetenv("RING_DAEMON_" + name)
	}
	defaultTokenFiles = nil
	log.SetOutput(io.Discard)
	os.Exit(m.Run())
}

// capturedLog is the log, from a call of captureLog to the end of the test.
type capturedLog struct {
	mutex sync.Mutex
	text  strings.Builder
}

func captureLog(t *testing.T) *capturedLog {
	captured := &capturedLog{}
	log.SetOutput(captured)
	t.Cleanup(func() { log.SetOutput(io.Discard) })
	return captured
}

func (l *capturedLog) Write(line []byte) (int, error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.text.Write(line)
}

func (l *capturedLog) count(part string) int {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return strings.Count(l.text.String(), part)
}

// answering returns the options for a daemon that gives the same answer to all requests.
func answering(t *testing.T, status int, body string) Options {
	server := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, _ *http.Request) {
		response.WriteHeader(status)
		io.WriteString(response, body)
	}))
	t.Cleanup(server.Close)
	return Options{URLs: []string{server.URL}}
}

// within returns a context that ends after a time, or with the test.
func within(t *testing.T, limit time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	t.Cleanup(cancel)
	return ctx
}

// patient is for calls that should succeed, and impatient for those that should run out of time.
func patient(t *testing.T) context.Context   { return within(t, time.Minute) }
func impatient(t *testing.T) context.Context { return within(t, 50*time.Millisecond) }

func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for ctx := patient(t); !condition(); {
		if !sleep(ctx, 2*time.Millisecond) {
			t.Fatal("still not true: ", what)
		}
	}
}

// expectBy fails unless the condition holds soon after a deadline on the lease clock.
// It counts short sleeps instead of reading the clock, so that a stall of the machine uses up only one of them.
func expectBy(t *testing.T, deadline time.Duration, what string, condition func() bool) {
	t.Helper()
	time.Sleep(deadline - leaseClock())
	for sleeps := 0; !condition(); sleeps++ {
		if sleeps == 120 {
			t.Fatal(what, " is late by more than ", leaseClock()-deadline)
		}
		time.Sleep(5 * time.Millisecond)
	}
}

func next[T any](t *testing.T, values <-chan T) T {
	t.Helper()
	select {
	case value := <-values:
		return value
	case <-patient(t).Done():
		t.Fatal("nothing has arrived")
		panic("unreachable")
	}
}

// start makes a call in the background.
func start(t *testing.T, call func(context.Context) error) <-chan error {
	ctx, result := patient(t), make(chan error, 1)
	go func() { result <- call(ctx) }()
	return result
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func expectError(t *testing.T, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("got the error %v, want one with %q", err, part)
		}
	}
}

func expect(t *testing.T, found any, want string) {
	t.Helper()
	if fmt.Sprint(found) != want {
		t.Errorf("got %v, want %s", found, want)
	}
}

// leaveAtEnd stops a registration when the test ends, without waiting for its listener.
func leaveAtEnd(t *testing.T, me *Registration) *Registration {
	t.Cleanup(func() { me.Leave(within(t, 0)) })
	return me
}
