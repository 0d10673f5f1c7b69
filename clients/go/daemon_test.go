package ringdaemon

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// ask sends one request to the first daemon.
func ask(options Options) error { return askOf(daemonsOf(options)[0]) }

func askOf(d *daemon) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	body, err := d.send(ctx, "GET", "/", "*/*", nil)
	if err == nil {
		body.Close()
	}
	return err
}

func writeFile(t *testing.T, path, text string) string {
	check(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// This test sends nothing.
func TestTheURLsOfAllClients(t *testing.T) {
	text, err := os.ReadFile("../../ring-core/src/test/resources/client/urls.txt")
	check(t, err)
	cases := regexp.MustCompile(`(?m)^"(.*)" = (.*)$`).FindAllStringSubmatch(string(text), -1)
	expect(t, len(cases) > 60, "true")
	for _, one := range cases {
		t.Setenv("RING_DAEMON_URL", strings.NewReplacer(`\t`, "\t", `\n`, "\n").Replace(one[1]))
		d, found := daemonsOf(Options{})[0], "refused"
		if d.invalid == nil {
			port := cmp.Or(d.base.Port(), map[string]string{"http": "80", "https": "443"}[d.base.Scheme])
			found = strings.Join([]string{d.base.Scheme, strings.ToLower(d.base.Hostname()), port, cmp.Or(d.base.EscapedPath(), "-")}, " ")
		}
		if shown := fmt.Sprint(d.url, " ", d.invalid); found != one[2] || strings.Contains(shown, "sesame") {
			t.Errorf("%s: got %s, shown as %s", one[0], found, shown)
		}
	}
}

func TestThePasswordOfAURLIsSentButNeverShown(t *testing.T) {
	sent := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, request *http.Request) {
		user, password, _ := request.BasicAuth()
		sent <- user + ":" + password + " " + request.URL.Path
		panic(http.ErrAbortHandler)
	}))
	defer server.Close()
	for given, want := range map[string]string{"office:open%2Fsesame": "office:open/sesame", "office:sesame#100%": "office:sesame#100%", "sesame": "sesame:"} {
		options := Options{URLs: []string{strings.Replace(server.URL, "://", "://"+given+"@", 1) + "/rings/"}}
		_, err := FindWorker(patient(t), "cameras", "door", options)
		expect(t, next(t, sent), want+" /rings/api/v1/pools/cameras/items/door")
		if err == nil || strings.Contains(err.Error(), "sesame") {
			t.Errorf("got the error %v, want one without the password", err)
		}
	}
}

// This test sends nothing.
func TestATokenIsOnlyChosenForDaemonsThatItIsMeantFor(t *testing.T) {
	folder := t.TempDir()
	defaultTokenFiles = []string{filepath.Join(folder, "worker"), writeFile(t, filepath.Join(folder, "operator"), "operator\n")}
	defer func() { defaultTokenFiles = nil }()
	tokens := func(options Options) (found []string) {
		for _, one := range daemonsOf(options) {
			token, err := one.readToken()
			check(t, err)
			found = append(found, one.url+"="+token)
		}
		return found
	}
	expect(t, tokens(Options{}), "[http://127.0.0.1:7980=operator]")
	writeFile(t, defaultTokenFiles[0], "worker")
	expect(t, tokens(Options{URLs: []string{"https://localhost:7980/", "127.0.0.1:7981", "a.test:7980"}}),
		"[https://localhost:7980=worker http://127.0.0.1:7981= http://a.test:7980=]")
	expect(t, tokens(Options{TLS: &tls.Config{Certificates: []tls.Certificate{{}}}}), "[http://127.0.0.1:7980=]")

	t.Setenv("RING_DAEMON_URL", "a.test:7980")
	t.Setenv("RING_DAEMON_TOKEN_FILE", writeFile(t, filepath.Join(folder, "named"), "named"))
	expect(t, tokens(Options{}), "[http://a.test:7980=named]")
	expect(t, tokens(Options{URLs: []string{"[::1]:1", "http://a.test:7980/", "b.test:7980"}}), "[http://[::1]:1=named http://a.test:7980=named http://b.test:7980=]")
	expect(t, tokens(Options{Token: "given\n"}), "[http://a.test:7980=given]")
}

func TestATokenIsReadAgainAfterA401(t *testing.T) {
	var valid atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		if request.Header.Get("Authorization") != fmt.Sprint("Bearer ", valid.Load()) {
			refuse(response, 401, "unauthorized")
		}
	}))
	defer server.Close()
	valid.Store("old")
	expectError(t, ask(Options{URLs: []string{server.URL}}), "401", "no token was sent")

	file := writeFile(t, filepath.Join(t.TempDir(), "token"), "old")
	t.Setenv("RING_DAEMON_URL", strings.TrimPrefix(server.URL, "http://"))
	t.Setenv("RING_DAEMON_TOKEN_FILE", file)
	daemon := daemonsOf(Options{})[0]
	check(t, askOf(daemon))
	valid.Store("new")
	expectError(t, askOf(daemon), "401", "detail of unauthorized", "server.auth_file")
	writeFile(t, file, "new")
	check(t, askOf(daemon))
}

func TestANewTokenIsUsedWithoutA401OnceDaemonsHaveHadTimeToReadIt(t *testing.T) {
	var sent atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, request *http.Request) {
		sent.Store(request.Header.Get("Authorization"))
	}))
	defer server.Close()
	file := writeFile(t, filepath.Join(t.TempDir(), "token"), "old")
	t.Setenv("RING_DAEMON_URL", server.URL)
	t.Setenv("RING_DAEMON_TOKEN_FILE", file)
	daemon := daemonsOf(Options{})[0]
	check(t, askOf(daemon))
	for _, one := range []struct {
		text string
		age  time.Duration
		want string
	}{{"new", -time.Hour, "old"}, {"", time.Hour, "old"}, {"new", time.Hour, "new"}} {
		writeFile(t, file, one.text)
		check(t, os.Chtimes(file, time.Time{}, time.Now().Add(-one.age)))
		check(t, askOf(daemon))
		expect(t, sent.Load(), "Bearer "+one.want)
	}
}

func TestUnusableSettingsAreNamedAndFailAtOnce(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	missing, garbage := filepath.Join(t.TempDir(), "missing"), writeFile(t, filepath.Join(t.TempDir(), "garbage"), "two\nlines")
	for _, one := range []struct{ variables, value, want string }{
		{"TOKEN_FILE", missing, missing}, {"TOKEN_FILE", garbage, garbage}, {"CA_FILE", missing, missing}, {"CA_FILE", garbage, garbage},
		{"CERT_FILE KEY_FILE", garbage, garbage}, {"CERT_FILE", garbage, "together"}, {"URL", "ftp" + server.URL[5:], "use http://HOST:PORT"},
	} {
		t.Run(one.variables, func(t *testing.T) {
			t.Setenv("RING_DAEMON_URL", server.URL)
			for _, name := range strings.Fields(one.variables) {
				t.Setenv("RING_DAEMON_"+name, one.value)
			}
			_, err := Register(patient(t), "cache", RegisterOptions{TTL: 10 * time.Minute})
			expectError(t, err, one.want)
			expect(t, errors.Is(err, context.DeadlineExceeded), "false")
		})
	}
}

// httpsOnly answers plain HTTP as a daemon with TLS does.
type httpsOnly struct {
	net.Listener
	headers string
}

type peeked struct {
	net.Conn
	first []byte
}

func (p *peeked) Read(into []byte) (int, error) {
	if count := copy(into, p.first); count > 0 {
		p.first = p.first[count:]
		return count, nil
	}
	return p.Conn.Read(into)
}

func (l httpsOnly) Accept() (net.Conn, error) {
	for {
		connection, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		first := make([]byte, 4096)
		if count, _ := connection.Read(first); first[0] == 0x16 { // begins a handshake
			return &peeked{connection, first[:count]}, nil
		}
		fmt.Fprintf(connection, "HTTP/1.1 400 Bad Request\r\n%sConnection: close\r\nContent-Length: 0\r\n\r\n", l.headers)
		connection.Close()
	}
}

func TestADaemonOnLoopbackCanAskForHTTPS(t *testing.T) {
	serve := func(headers string) (*httptest.Server, []string) {
		server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
		server.Listener = httpsOnly{server.Listener, headers}
		server.StartTLS()
		t.Cleanup(server.Close)
		return server, []string{server.Listener.Addr().String()}
	}
	_, foreign := serve("Upgrade: TLS/1.2\r\n")
	expectError(t, ask(Options{URLs: foreign}), "400")

	server, plain := serve("Upgrade: TLS/1.2\r\nX-Ring-Daemon: 1\r\n")
	check(t, ask(Options{URLs: plain}))
	expectError(t, ask(Options{URLs: []string{server.URL}}), "certificate")
	expectError(t, ask(Options{URLs: plain, TLS: &tls.Config{RootCAs: x509.NewCertPool()}}), "unknown authority")
	remote := daemonsOf(Options{URLs: plain})[0]
	remote.loopback = false
	expectError(t, askOf(remote), "400")

	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	t.Setenv("RING_DAEMON_CA_FILE", writeFile(t, filepath.Join(t.TempDir(), "ca.pem"), string(authority)))
	check(t, ask(Options{URLs: plain}))
	check(t, ask(Options{URLs: []string{server.URL}}))
}
