package ringdaemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func refuse(response http.ResponseWriter, status int, kind string) {
	response.Header().Set("Content-Type", "application/problem+json")
	response.WriteHeader(status)
	fmt.Fprintf(response, `{"type": "/problems/%s", "status": %d, "detail": "detail of %[1]s"}`, kind, status)
}

// scripted is a daemon whose answers and events come from the test.
type scripted struct {
	t                *testing.T
	options          Options
	renewals, others chan *call // with and without "wait"
	events           chan string
}

type call struct {
	line, body, client string
	sent               registrationRequest
	answer             chan func(http.ResponseWriter)
}

func (c *call) confirm(validMillis int) {
	c.answer <- func(response http.ResponseWriter) {
		fmt.Fprintf(response, `{"incarnation": %q, "registeredAt": "then", "validMillis": %d}`, c.sent.Incarnation, validMillis)
	}
}

func (c *call) reply(status int, body string) {
	c.answer <- func(response http.ResponseWriter) {
		response.WriteHeader(status)
		io.WriteString(response, body)
	}
}

func (c *call) refuse(status int, kind string) {
	c.answer <- func(response http.ResponseWriter) { refuse(response, status, kind) }
}

func newScripted(t *testing.T) *scripted {
	s := &scripted{t: t, renewals: make(chan *call, 100), others: make(chan *call, 100), events: make(chan string, 100)}
	server := httptest.NewServer(s)
	t.Cleanup(func() { server.CloseClientConnections(); server.Close() })
	s.options.URLs = []string{server.URL}
	return s
}

func (s *scripted) ServeHTTP(response http.ResponseWriter, request *http.Request) {
	body, _ := io.ReadAll(request.Body)
	one := &call{line: request.Method + " " + request.RequestURI, body: string(body), client: request.RemoteAddr, answer: make(chan func(http.ResponseWriter), 1)}
	json.Unmarshal(body, &one.sent)
	var events chan string
	switch {
	case request.Method == "GET":
		events = s.events
	case request.URL.Query().Has("wait"):
		s.renewals <- one
	default:
		s.others <- one
	}
	for {
		select {
		case event := <-events:
			fmt.Fprintf(response, "event: ring\ndata: %s\n\n", event)
			response.(http.Flusher).Flush()
		case answer := <-one.answer:
			answer(response)
			return
		case <-request.Context().Done():
			return
		}
	}
}

// show sends a ring whose only instance is "me".
func (s *scripted) show(incarnation, state, status string) {
	s.events <- fmt.Sprintf(`{"selfId": "", "keyHash": "fnv1a", "replicationFactor": 1, "restartGraceMillis": 600000, "instances": [{"id": "me", "state": %q, "status": %q,`+
		` "reason": "host drained", "registration": {"incarnation": %q, "host": "x", "zone": null, "labels": {"id": "1"}}, "tokens": [1]}]}`, state, status, incarnation)
}

// register starts to register. The function that it returns waits for the result.
func (s *scripted) register(options RegisterOptions) func() *Registration {
	var me *Registration
	options.Options = s.options
	result := start(s.t, func(ctx context.Context) (err error) {
		ctx, cancel := context.WithCancel(ctx) // the registration outlasts it
		defer cancel()
		me, err = Register(ctx, "cache", options)
		return err
	})
	return func() *Registration {
		check(s.t, next(s.t, result))
		s.t.Cleanup(func() { me.end(errLeft); me.stopClient() })
		return me
	}
}

// owner returns a registration that owns all keys.
func (s *scripted) owner() *Registration {
	result := s.register(RegisterOptions{ID: "me"})
	next(s.t, s.others).confirm(600_000)
	me := result()
	s.show(me.Incarnation(), "ACTIVE", "healthy")
	eventually(s.t, "it owns a key", func() bool { return me.IsMine("key") })
	return me
}

func TestRenewalsSayDoneOnlyAfterTheListenerHasSentTheKeysToAnotherInstance(t *testing.T) {
	daemon := newScripted(t)
	me := daemon.owner()
	reports := func(progress string) {
		t.Helper()
		eventually(t, "a renewal says "+progress, func() bool {
			renewal := next(t, daemon.renewals)
			renewal.confirm(600_000)
			return strings.HasSuffix(renewal.line, "&handover="+progress)
		})
	}
	showWithOther := func(status string) {
		daemon.events <- fmt.Sprintf(`{"keyHash": "fnv1a", "replicationFactor": 1, "instances": [{"id": "me", "state": "ACTIVE", "status": %q, "tokens": [1],`+
			` "registration": {"incarnation": %q}}, {"id": "other", "state": "ACTIVE", "status": "healthy", "tokens": [2]}]}`, status, me.Incarnation())
	}
	reports("none")

	var works atomic.Bool
	daemon.show(me.Incarnation(), "ACTIVE", "failing")
	me.Client().OnHandover(func(context.Context, *Handover) error {
		if !works.Load() {
			return errors.New("refused")
		}
		return nil
	})
	reports("failing")
	works.Store(true)
	reports("pending") // it has finished, but nobody could take the keys
	showWithOther("failing")
	reports("done")
	showWithOther("healthy")
	reports("pending")
}

func TestTheRequestsOfARegistration(t *testing.T) {
	daemon := newScripted(t)
	result := daemon.register(RegisterOptions{ID: "a/ü b", Address: "h", Port: 9000, Zone: "z", Weight: 2, Labels: map[string]string{"k": "v"},
		Replicas: 3, Spread: SpreadZones, TTL: 6 * time.Second})
	first := next(t, daemon.others)
	first.confirm(6000)
	me := result()
	path := "/api/v1/rings/cache/registrations/a%2F%C3%BC%20b"
	body := `{"incarnation":"` + me.Incarnation() + `","state":"%s","address":"h","port":9000,"zone":"z","weight":2,"labels":{"k":"v"},"replicas":3,"spread":"zones","ttl":"6s"%s}`
	expect(t, first.line+first.body, "PUT "+path+fmt.Sprintf(body, "JOINING", ""))

	began := time.Now()
	for range 3 {
		renewal := next(t, daemon.renewals)
		expect(t, renewal.line+renewal.body, "PUT "+path+"?wait=2000ms&handover=none"+fmt.Sprintf(body, "JOINING", `,"registeredAt":"then"`))
		renewal.confirm(6000)
	}
	if next(t, daemon.renewals); time.Since(began) < 2*minRenewGap {
		t.Errorf("four renewals in %v", time.Since(began))
	}

	left := start(t, me.Leave)
	leaving := next(t, daemon.others)
	expect(t, leaving.line+leaving.body, "PUT "+path+fmt.Sprintf(body, "LEAVING", `,"registeredAt":"then"`))
	leaving.confirm(6000)
	removal := next(t, daemon.others)
	expect(t, removal.line, "DELETE "+path+"?incarnation="+me.Incarnation())
	removal.refuse(500, "internal")
	expectError(t, next(t, left), "stays in the ring until it expires", "detail of internal")
}

func TestRefusalsThatEndRegisterAtOnce(t *testing.T) {
	for _, one := range []struct {
		status     int
		kind, want string
	}{
		{400, "bad-request", "detail of bad-request"}, {401, "unauthorized", "no token was sent"}, {403, "forbidden", "detail of forbidden"},
		{404, "not-found", "detail of not-found"}, {405, "method", "detail of method"}, {409, "not-an-application-ring", "detail of not-an"},
		{503, "too-many-registrations", "detail of too-many"}, {200, "foreign", "isn't ring-daemon"},
	} {
		var requests atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, _ *http.Request) {
			requests.Add(1)
			refuse(response, one.status, one.kind)
		}))
		_, err := Register(patient(t), "cache", RegisterOptions{Options: Options{URLs: []string{server.URL}}})
		server.Close()
		expectError(t, err, one.want, server.URL)
		expect(t, requests.Load(), "1")
	}
}

func TestRegisterTriesAgainWhileTheDaemonStartsOrTheIDIsTaken(t *testing.T) {
	t.Parallel()
	daemon := newScripted(t)
	result := daemon.register(RegisterOptions{Port: 9000, TTL: time.Minute})
	next(t, daemon.others).refuse(503, "starting")
	next(t, daemon.others).refuse(409, "id-taken")
	next(t, daemon.others).confirm(1000)
	host, _ := os.Hostname()
	expect(t, result().ID(), host+"-9000")
}

func TestRegisterGivesUpAfterTwiceTheTTLOrTheLastNumber(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, _ *http.Request) { refuse(response, 409, "id-taken") }))
	defer server.Close()
	options, began := Options{URLs: []string{server.URL}}, time.Now()
	_, err := Register(patient(t), "cache", RegisterOptions{Options: options, ID: "me", TTL: time.Second})
	expectError(t, err, "detail of id-taken")
	expect(t, []bool{errors.Is(err, ErrIDTaken), errors.Is(err, context.DeadlineExceeded), time.Since(began) > 2*time.Second}, "[true false true]")
	_, err = Register(patient(t), "cache", RegisterOptions{Options: options})
	expectError(t, err, `-256"`, "set RegisterOptions.ID")
}

func TestRingDaemonWaitSetsTheTimeForADaemonButNotForAnID(t *testing.T) {
	began := time.Now()
	server := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		if time.Since(began) < 500*time.Millisecond || strings.HasSuffix(request.URL.Path, "/never") {
			refuse(response, 503, "starting")
		} else {
			refuse(response, 409, "id-taken")
		}
	}))
	defer server.Close()
	register := func(wait, id string, ttl time.Duration) error {
		t.Setenv("RING_DAEMON_WAIT", wait)
		_, err := Register(patient(t), "cache", RegisterOptions{Options: Options{URLs: []string{server.URL}}, ID: id, TTL: ttl})
		expect(t, errors.Is(err, context.DeadlineExceeded), "false")
		return err
	}
	expectError(t, register("1h30m", "me", 50*time.Millisecond), "detail of id-taken")
	expectError(t, register("0", "never", 10*time.Minute), "detail of starting")
	for _, wrong := range []string{"300", "-5m", "soon"} {
		expectError(t, register(wrong, "me", 0), "RING_DAEMON_WAIT must be")
	}
}

func TestTheAnswerToTheLastRequestReplacesTheValidity(t *testing.T) {
	daemon := newScripted(t)
	me := daemon.owner()
	expect(t, []any{me.Client().Ring().Host("me"), me.Client().Ring().Labels("me")}, "[x map[id:1]]")

	earlier, ready := next(t, daemon.renewals), start(t, me.Ready)
	next(t, daemon.others).confirm(600_000)
	check(t, next(t, ready))
	earlier.confirm(0)
	renewal := next(t, daemon.renewals)
	expect(t, []any{renewal.sent.State, me.IsMine("key")}, "[ACTIVE true]")

	// The time counts from before the request, so it has run out when this answer arrives.
	time.Sleep(200 * time.Millisecond)
	renewal.confirm(200)
	next(t, daemon.renewals)
	expect(t, []bool{me.IsMine("key"), me.Holds("key")}, "[false false]")
}

func TestRenewalsOutlastEveryFailureButALostID(t *testing.T) {
	t.Parallel()
	daemon := newScripted(t)
	me := daemon.owner()
	for _, status := range []int{503, 400, 401} {
		next(t, daemon.renewals).refuse(status, "too-many-registrations")
	}
	renewal := next(t, daemon.renewals)
	expectError(t, me.Problem(), "can't renew", "401")
	renewal.confirm(600_000)
	last := next(t, daemon.renewals)
	expect(t, []any{me.Problem(), last.client == renewal.client}, "[<nil> true]")

	last.refuse(409, "id-taken")
	eventually(t, "it is lost", func() bool { return errors.Is(me.Problem(), ErrIDTaken) })
	expect(t, []bool{me.IsMine("key"), me.Holds("key")}, "[false false]")
	expectError(t, me.Ready(patient(t)), "is lost", "detail of id-taken")
	check(t, me.Leave(patient(t)))
	expect(t, len(daemon.renewals)+len(daemon.others), "0")
}

func TestOnlyViewsWithTheOwnIncarnationCountAndOnlyAfterASecond(t *testing.T) {
	t.Parallel()
	daemon, listener := newScripted(t), newSteered()
	result := daemon.register(RegisterOptions{ID: "me", OnHandover: listener.handle})
	first, began := next(t, daemon.others), time.Now()
	daemon.show(first.sent.Incarnation, "JOINING", "failing")
	first.confirm(600_000)
	me := result()
	expect(t, []any{listener.finish(t).Gained, time.Since(began) >= time.Second}, "[ true]")
	expectError(t, me.Ready(impatient(t)), "doesn't show it as healthy", "failing: host drained")

	daemon.show("earlier", "ACTIVE", "healthy")
	eventually(t, "the view has arrived", func() bool { return me.Client().Ring().Incarnation("me") == "earlier" })
	expectError(t, me.Ready(impatient(t)), "doesn't show it as healthy")
	expect(t, []any{me.IsMine("key"), me.Holds("key"), len(listener.calls), len(daemon.others)}, "[false false 0 0]")

	daemon.show(me.Incarnation(), "JOINING", "healthy")
	expect(t, listener.finish(t).Gained, "0-4294967295")
}

// RoutingIT runs this with three daemons.
func TestRegistersAtDaemonsWhichPlaceKeysAsTheFakeDoes(t *testing.T) {
	urls := strings.Fields(os.Getenv("TEST_DAEMONS"))
	if len(urls) == 0 {
		t.Skip("needs TEST_DAEMONS")
	}
	fake, gains := NewFakeRing(FakeOptions{Name: "go-test", Replicas: 2}), make(chan Ranges, 1000)
	var all []*Registration
	for i, id := range []string{"a", "b", "ü/c"} {
		options := RegisterOptions{Options: Options{URLs: urls[1+i%2:]}, ID: id, Port: 9000 + i, Weight: 1 + i, Replicas: 2,
			Labels: map[string]string{"tokens": id}, TTL: 90500 * time.Millisecond}
		if i == 0 {
			options.OnHandover = func(_ context.Context, change *Handover) error { gains <- change.Gained; return nil }
		}
		me, err := Register(patient(t), "go-test", options)
		check(t, err)
		check(t, leaveAtEnd(t, me).Ready(patient(t)))
		all = append(all, me)
		fake.Add(FakeInstance{ID: id, Host: me.Client().Ring().Host(id), Weight: options.Weight})
	}
	expect(t, next(t, gains), "0-4294967295")
	placed := fake.Client(patient(t)).Ring()
	for _, me := range all {
		eventually(t, "it holds what the fake says", func() bool {
			ring, want := me.Client().Ring(), placed.Ranges(me.ID())
			return ring.Labels("ü/c")["tokens"] == "ü/c" && slices.Equal(ring.Ranges(me.ID()), want) && me.Holds(keyIn(ring, want)) && me.Problem() == nil
		})
	}
	_, err := Register(patient(t), "default", RegisterOptions{Options: Options{URLs: urls[1:]}})
	expectError(t, err, "409")

	check(t, all[0].Leave(patient(t)))
	eventually(t, "it has left", func() bool { return ids(all[1].Client().Ring().Instances) == "b,ü/c" })
}
