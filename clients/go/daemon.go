package ringdaemon

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

const (
	maxAnswer       = 64 << 10 // of a registration or a refusal
	maxLeaderAnswer = 16 << 20
	leaderTimeout   = 8 * time.Second  // without a leader, a daemon answers after about 4 s
	tokenSettled    = 11 * time.Second // a daemon reads changed accounts within 10 s
)

var (
	defaultURL = regexp.MustCompile(`(?i)^https?://(127\.0\.0\.1|localhost):7980$`)
	urlParts   = regexp.MustCompile(`(?s)^(\w+://)(?:([^/]*)@)?(.*)$`) // the scheme, a user with password, and the rest
	secrets    = regexp.MustCompile(`(?s)^(\w+://)?.*@`)
	oneToken   = regexp.MustCompile(`^[!-~]+$`)

	errNoDaemon = setupError{errors.New("this server isn't ring-daemon: check the URL")}
	errOverdue  = errors.New("no answer")

	// defaultTokenFiles are those that "ring-daemon init" writes.
	defaultTokenFiles = []string{"/etc/ring-daemon/worker.token", "/etc/ring-daemon/operator.token"}
)

// setupError is a mistake in a URL or a file. Trying again doesn't help until someone corrects it.
type setupError struct{ error }

func (e setupError) Unwrap() error { return e.error }

// refusal is a daemon's answer with a status other than 2xx.
type refusal struct {
	code    int
	status  string
	Type    string
	Detail  string
	Skipped bool // a job hasn't run in this turn, and won't
	Drained bool // a job doesn't run on this host, but may on another
	Warning string
	upgrade bool // the port only speaks TLS
}

func (r *refusal) Error() string { return r.status + ": " + masked(r.Detail) }

// refusalIn returns an empty refusal if the error is no answer of a daemon.
func refusalIn(err error) *refusal {
	refused := &refusal{}
	errors.As(err, &refused)
	return refused
}

// daemon sends requests to one daemon. What the program didn't set, it finds as the commands of ring-daemon do.
type daemon struct {
	url        string   // for messages, so without a password
	base       *url.URL // where requests go
	invalid    error    // why the URL can't be used
	loopback   bool
	tls        tlsSource
	http       http.Client
	upgraded   atomic.Bool            // it has asked for https, although the URL says http
	secured    atomic.Bool            // whether its last answer has used TLS
	standsIn   bool                   // it is a worker's fallback
	sendsEdits bool                   // which must not be repeated, because that could undo a later one
	readToken  func() (string, error) // returns "" if there is none
	tokenFiles []string               // where readToken looks
	findsToken bool                   // in the default files
	token      atomic.Pointer[string] // nil until it is read
}

func daemonsOf(options Options) []*daemon {
	fromEnvironment := cmp.Or(strings.TrimSpace(os.Getenv("RING_DAEMON_URL")), "127.0.0.1:7980")
	urls := options.URLs
	if len(urls) == 0 {
		urls = []string{fromEnvironment}
	}
	var daemons []*daemon
	for _, given := range urls {
		whole := wholeURL(given)
		d := daemonAt(whole, tlsSourceOf(options.TLS))
		switch file := os.Getenv("RING_DAEMON_TOKEN_FILE"); {
		case options.Token == "" && d.base.User == nil && file != "" && (d.loopback || whole == wholeURL(fromEnvironment)):
			d.tokenFiles, d.readToken = []string{file}, func() (string, error) { return tokenIn(file) }
		case options.Token == "" && defaultURL.MatchString(whole) && !d.tls.hasCertificate():
			// Another port of this host may be a tunnel, or another user's program.
			d.tokenFiles, d.readToken, d.findsToken = defaultTokenFiles, defaultToken, true
		default:
			d.readToken = func() (string, error) { return strings.TrimSpace(options.Token), nil }
		}
		daemons = append(daemons, d)
	}
	return daemons
}

// daemonAt returns a daemon that still needs its readToken.
func daemonAt(whole string, tls tlsSource) *daemon {
	d := &daemon{url: withoutPassword(whole), tls: tls}
	d.http.Transport = &http.Transport{
		DialContext:        d.checked((&net.Dialer{}).DialContext),
		DialTLSContext:     d.checked(d.dialTLS),
		DisableCompression: true,
		IdleConnTimeout:    30 * time.Second,
	}
	if d.base = parseURL(whole); d.base == nil {
		d.invalid, d.base = setupError{errors.New("invalid URL of a daemon: use http://HOST:PORT")}, &url.URL{}
		d.url, _, _ = strings.Cut(d.url, "?") // a query may contain a token
	}
	d.loopback = isLoopback(d.base.Hostname())
	return d
}

type dialer = func(ctx context.Context, network, address string) (net.Conn, error)

// checked adds checkOwner, unless the program has chosen the token, or a certificate proves who the daemon is.
func (d *daemon) checked(dial dialer) dialer {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		connection, err := dial(ctx, network, address)
		if err != nil || !ownersAreKnown || !d.findsToken || !d.loopback || d.base.Scheme != "http" {
			return connection, err
		}
		if token, unusable := d.readToken(); token != "" || unusable != nil {
			if err := checkOwner(ctx, connection); err != nil {
				connection.Close()
				return nil, err
			}
		}
		return connection, nil
	}
}

// fallback returns another daemon, which gets the token and the certificates of this one.
func (d *daemon) fallback(given string) (*daemon, error) {
	other := daemonAt(strings.TrimRight(given, "/"), d.tls)
	if other.invalid == nil && other.base.Scheme == "http" && d.secured.Load() {
		return nil, errors.New("it lacks https, which the own daemon has")
	}
	other.standsIn, other.readToken, other.tokenFiles, other.base.User = true, d.readToken, d.tokenFiles, d.base.User
	other.findsToken = d.findsToken
	other.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return other, other.invalid
}

// daemonWait is how long to wait for a daemon that is away or starting.
func daemonWait(byDefault time.Duration) (time.Duration, error) {
	text := strings.TrimSpace(os.Getenv("RING_DAEMON_WAIT"))
	if text == "" {
		return byDefault, nil
	}
	wait, err := time.ParseDuration(text)
	if err != nil || wait < 0 {
		return 0, fmt.Errorf("RING_DAEMON_WAIT must be a duration such as 90s or 5m, but is %q", text)
	}
	return wait, nil
}

func wholeURL(text string) string {
	if text = strings.TrimSpace(text); !strings.Contains(text, "://") {
		text = "http://" + text
	}
	return strings.TrimRight(text, "/")
}

// parseURL returns nil for an invalid URL. Unlike url.Parse, it accepts any character but a slash in a password.
func parseURL(whole string) *url.URL {
	parts := urlParts.FindStringSubmatch(whole)
	if parts == nil || strings.ContainsAny(parts[3], "?#") {
		return nil
	}
	parsed, err := url.Parse(parts[1] + parts[3])
	if err != nil || parsed.Hostname() == "" || parsed.Scheme != "http" && parsed.Scheme != "https" {
		return nil
	}
	if _, err := strconv.ParseUint(cmp.Or(parsed.Port(), "0"), 10, 16); err != nil {
		return nil
	}
	if strings.Contains(parsed.Hostname(), ":") && !strings.HasPrefix(parsed.Host, "[") {
		return nil // an IPv6 address without brackets
	}
	if parts[2] != "" {
		user, password, _ := strings.Cut(parts[2], ":")
		parsed.User = url.UserPassword(unescaped(user), unescaped(password))
	}
	return parsed
}

// unescaped takes the text literally if a % in it begins no escape.
func unescaped(text string) string {
	if plain, err := url.PathUnescape(text); err == nil {
		return plain
	}
	return text
}

func withoutPassword(text string) string { return secrets.ReplaceAllString(text, "${1}***@") }

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

func tokenIn(file string) (string, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return "", setupError{fmt.Errorf("can't read the token: %w", err)}
	}
	if text = bytes.TrimSpace(text); !oneToken.Match(text) {
		return "", setupError{fmt.Errorf("%s must contain one line with a token, saved as UTF-8 without a byte order mark", file)}
	}
	return string(text), nil
}

func defaultToken() (string, error) {
	for _, file := range defaultTokenFiles {
		if token, err := tokenIn(file); !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
			return token, err
		}
	}
	return "", nil
}

// refreshToken changes to a new token before the old one is refused. A file that is unusable leaves the last one in use.
func (d *daemon) refreshToken() {
	for _, file := range d.tokenFiles {
		info, err := os.Stat(file)
		if err == nil && (!info.Mode().IsRegular() || time.Since(info.ModTime()) <= tokenSettled) { // a pipe can be read only once
			return
		}
	}
	if token, err := d.readToken(); err == nil && token != "" {
		d.token.Store(&token)
	}
}

// ask sends a request about a pool, an election or a job, and reads its JSON into answer unless that is nil.
func (d *daemon) ask(ctx context.Context, method, path string, body []byte, answer any) error {
	return d.askWithin(ctx, leaderTimeout, method, path, body, answer)
}

// askPromptly is like ask, but fails with errOverdue unless the answer begins in time. A time of 0 adds no limit.
func (d *daemon) askPromptly(ctx context.Context, overdueAfter time.Duration, method, path string, body []byte, answer any) error {
	if overdueAfter == 0 {
		return d.ask(ctx, method, path, body, answer)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer := time.AfterFunc(overdueAfter, func() { cancel(errOverdue) })
	response, err := d.send(ctx, method, path, "application/json", body)
	if timer.Stop() {
		timer.Reset(leaderTimeout) // for the body
	}
	defer timer.Stop()
	if err = d.read(response, err, answer); err != nil && context.Cause(ctx) == errOverdue {
		return fmt.Errorf("%s: %w within %v", d.url, errOverdue, overdueAfter)
	}
	return err
}

func (d *daemon) askWithin(ctx context.Context, limit time.Duration, method, path string, body []byte, answer any) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	response, err := d.send(ctx, method, path, "application/json", body)
	return d.read(response, err, answer)
}

// read takes the results of send.
func (d *daemon) read(response io.ReadCloser, err error, answer any) error {
	var text []byte
	if err == nil {
		defer response.Close()
		text, err = io.ReadAll(io.LimitReader(response, maxLeaderAnswer))
	}
	if refusalIn(err).code == http.StatusForbidden {
		d.token.Store(nil) // send reads a new file at once only after a 401
	}
	if err == nil && answer != nil && json.Unmarshal(text, answer) != nil {
		err = errNoDaemon
	}
	if err != nil {
		return fmt.Errorf("%s: %w", d.url, err)
	}
	return nil
}

// send returns the body of an answer with status 2xx. Any other answer is a [refusal].
// It repeats the request if the daemon asks for https, or refuses a token whose file has changed.
func (d *daemon) send(ctx context.Context, method, path, accept string, body []byte) (io.ReadCloser, error) {
	if d.invalid != nil {
		return nil, d.invalid
	}
	d.refreshToken()
	token := d.token.Load()
	if token == nil {
		read, err := d.readToken()
		if err != nil {
			return nil, err
		}
		token = &read
		d.token.Store(token)
	}
	answer, err := d.sendOnce(ctx, method, path, accept, body, *token)
	var refused *refusal
	if errors.As(err, &refused) && refused.upgrade && d.loopback {
		d.upgraded.Store(true)
		answer, err = d.sendOnce(ctx, method, path, accept, body, *token)
	}
	if errors.As(err, &refused) && refused.code == http.StatusUnauthorized {
		read, unusable := d.readToken()
		if unusable != nil {
			return nil, unusable
		}
		if read == *token {
			return nil, fmt.Errorf("%w (%s)", err, adviceFor(read))
		}
		d.token.Store(&read)
		return d.sendOnce(ctx, method, path, accept, body, read)
	}
	return answer, err
}

func adviceFor(refusedToken string) string {
	if refusedToken != "" {
		return "the token must be in the daemon's server.auth_file"
	}
	return "no token was sent: set Options.Token or RING_DAEMON_TOKEN_FILE, or on the daemon's host join the group ring-daemon-workers"
}

func (d *daemon) sendOnce(ctx context.Context, method, path, accept string, body []byte, token string) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, method, d.base.String()+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if d.upgraded.Load() {
		request.URL.Scheme = "https"
	}
	request.Header.Set("Accept", accept)
	if !d.sendsEdits {
		request.Header["Idempotency-Key"] = nil // not sent; lets Go repeat the request if the daemon has closed an idle connection
	}
	if body != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := d.http.Do(request)
	if err != nil {
		var failed *url.Error
		if errors.As(err, &failed) {
			route, _, _ := strings.Cut(path, "?")         // a job's query has kilobytes of its error
			failed.URL = d.url + masked(unescaped(route)) // Go would show a token that stands in place of the user
		}
		if ctx.Err() == nil {
			d.upgraded.Store(false) // the daemon may come back without TLS
		}
		return nil, err
	}
	d.secured.Store(request.URL.Scheme == "https")
	expected := method == "POST" && response.StatusCode == http.StatusOK || method == "DELETE" && response.StatusCode == http.StatusNoContent
	if expected || response.StatusCode/100 == 2 && !d.standsIn {
		return response.Body, nil
	}
	defer response.Body.Close()
	refused := &refusal{code: response.StatusCode, status: response.Status}
	refused.upgrade = request.URL.Scheme == "http" && response.Header.Get("Upgrade") != "" && response.Header.Get("X-Ring-Daemon") != ""
	text, _ := io.ReadAll(io.LimitReader(response.Body, maxAnswer))
	_ = json.Unmarshal(text, refused) // the status alone will do
	return nil, refused
}
