package ringdaemon

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func TestTheChoicesOfAllClients(t *testing.T) {
	text, err := os.ReadFile("../../ring-core/src/test/resources/client/choice.txt")
	check(t, err)
	cases := strings.Split(string(text), "\ncase")[1:]
	expect(t, len(cases) > 3, "true")
	seconds := func(text string) time.Duration {
		duration, err := time.ParseDuration(text + "s")
		check(t, err)
		return duration
	}
	for _, one := range cases {
		lines := strings.Split(strings.TrimRight(one, "\n"), "\n")
		var choice daemonChoice
		for _, name := range strings.Fields(lines[0]) {
			choice.fallbacks = append(choice.fallbacks, &daemon{url: name})
		}
		for _, line := range lines[1:] {
			question, want, _ := strings.Cut(line, " = ")
			words := strings.Fields(question)
			next := choice.attempt(words[2] == "waits", seconds(words[0]))
			found := fmt.Sprint(cmp.Or(next.fallback, &daemon{url: "own"}).url, map[bool]string{true: " 3s ", false: " 0s "}[next.waits], next.overdueAfter.Seconds())
			if found += map[bool]string{true: " return"}[next.isReturn]; found != want {
				t.Fatalf("%s: got %s", line, found)
			}
			result, lease, leased := strings.Cut(words[3], ":")
			if leased {
				choice.leased(seconds(words[0]), seconds(lease))
			}
			if result == "answer" {
				choice.answered(next)
			} else if words[3] != "abort" {
				choice.missed(next, words[3] == "overdue", seconds(words[1]))
			}
		}
	}
}

// switchable is a daemon that grants the lead and names fallbacks, unless the test gives it another handler.
type switchable struct {
	*httptest.Server
	handler atomic.Pointer[http.HandlerFunc]
	last    atomic.Pointer[call]
	deletes atomic.Int32 // those that say rightly whether they go to a fallback
}

func newSwitchable(t *testing.T, serve func(http.Handler) *httptest.Server, fallbacks ...string) *switchable {
	s := &switchable{}
	urls, _ := json.Marshal(fallbacks)
	s.Server = serve(http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		body, _ := io.ReadAll(request.Body)
		s.last.Store(&call{line: request.RequestURI + " " + request.Header.Get("Authorization"), body: string(body), client: request.RemoteAddr})
		if request.Method == "DELETE" && request.URL.Query().Has("fallback") == (fallbacks == nil) {
			s.deletes.Add(1)
		}
		if handler := s.handler.Load(); handler != nil {
			(*handler)(response, request)
		} else if request.Method == "DELETE" {
			response.WriteHeader(204)
		} else {
			fmt.Fprintf(response, `{"version": 1, "leaseMillis": 600000, "hold": {"leader": 7}, "proofSocket": "/a", "fallback": {"urls": %s, "host": "ours"}}`, urls)
		}
	}))
	t.Cleanup(func() { s.CloseClientConnections(); s.Close() })
	return s
}

func (s *switchable) use(handler http.HandlerFunc) { s.handler.Store(&handler) }

func (s *switchable) refuse(status int, kind string) {
	s.use(func(response http.ResponseWriter, _ *http.Request) { refuse(response, status, kind) })
}

func (s *switchable) grantor() *daemonGrantor {
	return electionAt(daemonsOf(Options{URLs: []string{s.URL}})[0], "billing", "me")
}

// renewOnce gives the daemon the longest time to answer, because the machine may be slow.
func renewOnce(t *testing.T, g *daemonGrantor) (workAnswer, error) {
	g.choice.late = maxLate
	return g.renew(patient(t), workRequest{waits: true, proof: "&proof=always"})
}

// renewAway returns the result of the first request to a fallback, after an answer and a failure of the own daemon.
func renewAway(t *testing.T, g *daemonGrantor, own *switchable) (workAnswer, error) {
	own.handler.Store(nil)
	_, err := renewOnce(t, g)
	check(t, err)
	own.refuse(503, "starting")
	_, err = renewOnce(t, g)
	expectError(t, err, "503")
	return renewOnce(t, g)
}

func TestAWorkerGoesToAFallbackAndReturns(t *testing.T) {
	logs, other := captureLog(t), newSwitchable(t, httptest.NewServer)
	own := newSwitchable(t, httptest.NewServer, "ftp://127.0.0.1", "", other.URL+"/")
	file := writeFile(t, filepath.Join(t.TempDir(), "token"), "old")
	t.Setenv("RING_DAEMON_TOKEN_FILE", file)
	g := own.grantor()
	answer, err := renewAway(t, g, own)
	first := other.last.Load()
	expect(t, []any{answer.Hold, answer.ProofSocket == "", err}, "[map[leader:7] true <nil>]")
	expect(t, first.line+first.body, `/api/v1/elections/billing/candidates/me?wait=0s&canFallBack=true Bearer old{"incarnation":"","seen":0,"fallback":"ours"}`)
	expect(t, g.choice.fallbacks[0].http.Transport.(*http.Transport).Proxy == nil, "true")

	g.choice.returnAt = 0
	_, err = renewOnce(t, g)
	expect(t, errors.Is(err, errStillAway), "true")
	writeFile(t, file, "new")
	other.use(func(response http.ResponseWriter, _ *http.Request) {
		other.handler.Store(nil)
		refuse(response, 401, "unauthorized")
	})
	_, err = renewOnce(t, g)
	expect(t, []any{err, strings.HasSuffix(other.last.Load().line, "Bearer new")}, "[<nil> true]")

	own.handler.Store(nil)
	g.choice.returnAt = 0
	answer, err = renewOnce(t, g)
	expect(t, []any{answer.ProofSocket, err, own.last.Load().body}, `[/a <nil> {"incarnation":"","seen":0}]`)
	expect(t, []int{logs.count("ignoring one"), logs.count("using a fallback"), logs.count("own daemon again")}, "[2 1 1]")
}

func TestOnlyTheEndOfItsIncarnationCountsFromAFallback(t *testing.T) {
	other, elsewhere := newSwitchable(t, httptest.NewServer), newSwitchable(t, httptest.NewServer)
	own := newSwitchable(t, httptest.NewServer, other.URL)
	for status, kind := range map[int]string{200: "", 202: "", 307: "", 400: "", 401: "", 404: "unknown-pool", 409: "worker-id-taken", 410: "", 422: ""} {
		other.use(func(response http.ResponseWriter, _ *http.Request) {
			response.Header().Set("Location", elsewhere.URL)
			refuse(response, status, kind)
		})
		g := own.grantor()
		_, err := renewAway(t, g, own)
		expectError(t, err, own.URL+": 503", "; the fallback "+other.URL)
		expect(t, []any{refusalIn(err).code, isFinal(err), elsewhere.last.Load() == nil}, "[0 false true]")
		before := other.last.Load()
		renewOnce(t, g)
		expect(t, other.last.Load().client != before.client, "true")
	}
	other.refuse(410, "worker-ended")
	_, err := renewAway(t, own.grantor(), own)
	expect(t, refusalIn(err).code, "410")
}

func TestAWorkerNeverChangesFromHTTPSToHTTP(t *testing.T) {
	plain, secure := newSwitchable(t, httptest.NewServer), newSwitchable(t, httptest.NewTLSServer)
	own := newSwitchable(t, func(handler http.Handler) *httptest.Server {
		server := httptest.NewUnstartedServer(handler)
		server.Listener = httpsOnly{server.Listener, "Upgrade: TLS/1.2\r\nX-Ring-Daemon: 1\r\n"}
		server.StartTLS()
		return server
	}, plain.URL, secure.URL)
	trusted := x509.NewCertPool()
	trusted.AddCert(own.Certificate())
	_, err := renewAway(t, electionAt(daemonsOf(Options{URLs: []string{own.URL}, TLS: &tls.Config{RootCAs: trusted}})[0], "billing", "me"), own)
	check(t, err)

	// It hasn't checked its own daemon, which is no reason to trust another.
	_, err = renewAway(t, electionAt(daemonsOf(Options{URLs: []string{own.Listener.Addr().String()}})[0], "billing", "me"), own)
	expectError(t, err, "the fallback "+secure.URL, "certificate")
	expect(t, plain.last.Load() == nil, "true")
}

func TestADeleteIsTriedFourTimes(t *testing.T) {
	other := newSwitchable(t, httptest.NewServer)
	own := newSwitchable(t, httptest.NewServer, other.URL)
	g := own.grantor()
	_, err := renewOnce(t, g)
	check(t, err)
	own.refuse(503, "starting")
	other.refuse(200, "")
	expectError(t, g.leave(patient(t), "k"), "503", "200")
	expect(t, []int32{own.deletes.Load(), other.deletes.Load()}, "[2 2]")
}

func TestACandidateOutlastsAFrozenDaemonAndLeavesThroughAFallback(t *testing.T) {
	other := newSwitchable(t, httptest.NewServer)
	own := newSwitchable(t, httptest.NewServer, other.URL)
	function, _ := leading()
	candidate, err := StartCandidate(patient(t), "billing", function, LeadOptions{Options: Options{URLs: []string{own.URL}}})
	check(t, err)
	eventually(t, "it leads", candidate.Held)
	own.use(func(_ http.ResponseWriter, request *http.Request) { <-request.Context().Done() })
	eventually(t, "a fallback answers", func() bool { return other.last.Load() != nil && candidate.Problem() == nil })
	expect(t, candidate.Epoch(), "7")
	check(t, candidate.Leave(patient(t)))
	expect(t, other.deletes.Load() > 0, "true")
}

func TestACandidateOfARingLeadsThroughAFallbackOnlyWhileItHasKeys(t *testing.T) {
	other := newSwitchable(t, httptest.NewServer)
	own := newSwitchable(t, httptest.NewServer, other.URL)
	past := time.Now().Add(-time.Hour)
	for _, expire := range []func(*Registration){func(me *Registration) { me.validUntil.Store(&past) }, func(me *Registration) { me.client.heard.Store(&past) }} {
		me := newScripted(t).owner()
		g := daemonRegistrar{"cache", []*daemon{own.grantor().daemon}}.election("me", me).(*daemonGrantor)
		asksForNone := func(at *switchable) bool { return strings.Contains(at.last.Load().body, `"max":0`) }
		_, err := renewAway(t, g, own)
		expect(t, []any{err, asksForNone(other)}, "[<nil> false]")
		eventually(t, "it has no keys", func() bool { expire(me); return !me.IsMine("key") })
		g.choice.returnAt = never
		answer, _ := renewOnce(t, g)
		expect(t, []any{asksForNone(other), answer.Hold, answer.Release}, "[true map[] map[leader:7]]")
		own.handler.Store(nil)
		g.choice.returnAt = 0
		for _, want := range []string{"true", "false"} { // once it is back, the registration is left to that daemon
			renewOnce(t, g)
			expect(t, asksForNone(own), want)
		}
	}
}
