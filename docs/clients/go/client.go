package ringdaemon

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	maxSilence = 25 * time.Second // a daemon sends something every 10 s
	maxEvent   = 256 << 20
	firstPause = 100 * time.Millisecond
	maxPause   = 2 * time.Second
)

// keyHashes are those that [Ring.Token] knows. A daemon refuses rings with others.
var keyHashes = []string{"fnv1a", "mixed"}

var (
	errKeptForOwners  = errors.New("no instance can serve; using the last usable ring")
	errKeptForQuorums = errors.New("too few instances for a quorum; using the last usable ring")
)

// Options of a [Client]. All are optional.
type Options struct {
	// URLs of daemons. The first is that of this host; others are used while it can't be reached.
	// Default: $RING_DAEMON_URL or http://127.0.0.1:7980.
	URLs  []string
	Token string
	// TLS is for https. On loopback the name in the certificate isn't compared, unless ServerName is set.
	TLS *tls.Config
	// OnChange is called after each change, in the client's goroutine.
	OnChange func(before, after *Ring)
}

// Client follows a ring. While daemons restart or can't be reached, it keeps the last usable view.
type Client struct {
	options Options
	path    string
	http    http.Client
	ring    atomic.Pointer[Ring]
	problem atomic.Pointer[error]
	known   chan struct{}
	once    sync.Once
	heard   atomic.Pointer[time.Time]

	// Only for the client's goroutine:
	sent            *Ring // the daemon's view
	published       *Ring // the view that ring was made from; a sign of life doesn't replace ring
	owners, quorums keeper
}

// Follow starts to follow a ring, until ctx ends.
func Follow(ctx context.Context, ring string, options Options) *Client {
	if len(options.URLs) == 0 {
		options.URLs = []string{cmp.Or(os.Getenv("RING_DAEMON_URL"), "http://127.0.0.1:7980")}
	}
	path := "/api/v1/rings/" + url.PathEscape(ring) + "?tokens=true&keyHashes=" + strings.Join(keyHashes, ",")
	c := &Client{options: options, path: path, known: make(chan struct{})}
	c.http.Transport = &http.Transport{DialTLSContext: c.dialTLS, DisableKeepAlives: true, DisableCompression: true}
	c.sent, c.owners.isUsable, c.quorums.isUsable = &Ring{}, hasOwners, hasQuorums
	c.choose(true)
	c.report(errors.New("no daemon has answered yet"))
	go c.run(ctx)
	return c
}

// Ring returns the view in use. It is empty before the first.
func (c *Client) Ring() *Ring { return c.ring.Load() }

// Problem says why the view may be old. It is nil while a daemon is connected and lookups use its view.
func (c *Client) Problem() error {
	if err := *c.problem.Load(); err != nil {
		return err
	}
	_, err := c.Ring().older()
	return err
}

// Age is how long ago the daemon confirmed the view that lookups use: at most 10 s while there is no [Client.Problem].
func (c *Client) Age() time.Duration {
	if older, _ := c.Ring().older(); older != nil {
		return time.Since(older.confirmed)
	}
	return time.Since(*c.heard.Load())
}

// older returns the oldest kept view that lookups use, and why.
func (r *Ring) older() (*usable, error) {
	needed := r.forQuorums != nil && r.forQuorums.needed.Load()
	switch {
	case r.kept != nil && needed:
		return r.forQuorums, errKeptForOwners
	case r.kept != nil:
		return r.kept, errKeptForOwners
	case needed:
		return r.forQuorums, errKeptForQuorums
	}
	return nil, nil
}

func (c *Client) report(err error) { c.problem.Store(&err) }

// Wait waits for the first view.
func (c *Client) Wait(ctx context.Context) error {
	select {
	case <-c.known:
		return nil
	case <-ctx.Done():
		return errors.Join(ctx.Err(), c.Problem())
	}
}

func (c *Client) run(ctx context.Context) {
	for pause := firstPause; ctx.Err() == nil; pause = min(2*pause, maxPause) {
		for i, daemon := range c.options.URLs {
			before := c.sent
			c.report(fmt.Errorf("%s: %w", daemon, c.follow(ctx, daemon, i == 0)))
			if c.sent != before {
				pause = firstPause
				break
			}
		}
		time.Sleep(pause/2 + time.Duration(rand.Int63n(int64(pause))))
	}
}

func (c *Client) open(ctx context.Context, daemon string) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, "GET", strings.TrimRight(daemon, "/")+c.path, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Accept", "text/event-stream")
	if c.options.Token != "" {
		request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(c.options.Token))
	}
	response, err := c.http.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		defer response.Body.Close()
		var problem struct{ Detail string }
		_ = json.NewDecoder(io.LimitReader(response.Body, 64<<10)).Decode(&problem) // the status alone will do
		return nil, fmt.Errorf("%s: %s", response.Status, problem.Detail)
	}
	return response.Body, nil
}

// follow reads events until the connection ends, and returns why.
func (c *Client) follow(ctx context.Context, daemon string, first bool) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(maxSilence, func() { cancel(errors.New("the daemon is silent")) })
	defer silence.Stop()
	body, err := c.open(ctx, daemon)
	if err != nil {
		return err
	}
	defer body.Close()
	if !first {
		go c.awaitFirst(ctx, cancel)
	}
	lines := bufio.NewScanner(body)
	lines.Buffer(nil, maxEvent)
	earlier := c.sent
	for event := ""; lines.Scan(); silence.Reset(maxSilence) {
		if name, found := bytes.CutPrefix(lines.Bytes(), []byte("event: ")); found {
			event = string(name)
		} else if data, found := bytes.CutPrefix(lines.Bytes(), []byte("data: ")); found && (event == "ring" || event == "change") {
			if err := c.receive(data, event == "ring", first); err != nil {
				return err
			}
		} else if bytes.HasPrefix(lines.Bytes(), []byte(":")) && c.sent != earlier {
			c.signOfLife()
		}
	}
	return cmp.Or(context.Cause(ctx), lines.Err(), io.EOF)
}

func (c *Client) awaitFirst(ctx context.Context, leave context.CancelCauseFunc) {
	for ctx.Err() == nil {
		time.Sleep(maxPause)
		attempt, cancel := context.WithTimeout(ctx, maxPause)
		if body, err := c.open(attempt, c.options.URLs[0]); err == nil {
			body.Close()
			leave(errors.New("returning to the first daemon"))
		}
		cancel()
	}
}

func (c *Client) receive(data []byte, whole, first bool) error {
	var event struct {
		Ring
		Removed []string
	}
	if err := json.Unmarshal(data, &event); err != nil {
		return err
	}
	before, after := c.sent, &event.Ring
	after.KeyHash = cmp.Or(after.KeyHash, "fnv1a") // older daemons don't name it
	if !slices.Contains(keyHashes, after.KeyHash) {
		return fmt.Errorf("the ring has key_hash %s, which this client doesn't know: upgrade it", after.KeyHash)
	}
	if !whole {
		all := slices.DeleteFunc(slices.Clone(before.Instances), func(one Instance) bool { return slices.Contains(event.Removed, one.ID) })
		for _, one := range after.Instances {
			at := slices.IndexFunc(all, func(known Instance) bool { return known.ID == one.ID })
			if at < 0 {
				all = append(all, one)
				continue
			}
			if one.Tokens == nil {
				one.Tokens = all[at].Tokens
			}
			all[at] = one
		}
		after.Instances, after.ReplicationFactor, after.ZoneAware = all, before.ReplicationFactor, before.ZoneAware
		after.KeyHash = before.KeyHash
	}
	if !whole || !first {
		after.SelfID = before.SelfID
	}
	slices.SortFunc(after.Instances, func(a, b Instance) int { return cmp.Compare(a.ID, b.ID) })
	after.placeTokens(before)
	inUse := c.Ring()
	c.sent = after
	c.choose(whole)
	c.report(nil)
	c.once.Do(func() { close(c.known) })
	c.announce(inUse)
	return nil
}

// signOfLife confirms the view, or ends the time for which an older one is kept.
func (c *Client) signOfLife() {
	before := c.Ring()
	c.choose(false)
	if c.Ring().kept != before.kept {
		c.announce(before)
	}
}

// choose publishes the daemon's view, or a kept one with the daemon's current leader.
func (c *Client) choose(firstOfConnection bool) {
	now, view := time.Now(), *c.sent
	if kept := c.owners.update(c.sent, firstOfConnection, now); kept != nil {
		view = *kept.ring
		view.SelfID, view.LeaderID, view.Epoch, view.kept = c.sent.SelfID, c.sent.LeaderID, c.sent.Epoch, kept
	}
	view.forQuorums = c.quorums.update(c.sent, firstOfConnection, now)
	if before := c.Ring(); firstOfConnection || c.published != c.sent || view.kept != before.kept || view.forQuorums != before.forQuorums {
		c.published = c.sent
		c.ring.Store(&view)
	}
	c.heard.Store(&now)
}

func (c *Client) announce(before *Ring) {
	if c.options.OnChange != nil {
		c.options.OnChange(before, c.Ring())
	}
}
