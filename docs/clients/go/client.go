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

// Options of a [Client]. All are optional.
type Options struct {
	// URLs of daemons. The first is that of this host; others are used while it can't be reached.
	// Default: $RING_DAEMON_URL or http://127.0.0.1:7980.
	URLs  []string
	Token string
	TLS   *tls.Config
	// OnChange is called after each change, in the client's goroutine.
	OnChange func(before, after *Ring)
}

// Client follows a ring. While no daemon answers, it keeps the last view.
type Client struct {
	options Options
	path    string
	http    http.Client
	ring    atomic.Pointer[Ring]
	problem atomic.Pointer[error]
	known   chan struct{}
	once    sync.Once
}

// Follow starts to follow a ring, until ctx ends.
func Follow(ctx context.Context, ring string, options Options) *Client {
	if len(options.URLs) == 0 {
		options.URLs = []string{cmp.Or(os.Getenv("RING_DAEMON_URL"), "http://127.0.0.1:7980")}
	}
	c := &Client{options: options, path: "/api/v1/rings/" + url.PathEscape(ring) + "?tokens=true", known: make(chan struct{})}
	c.http.Transport = &http.Transport{TLSClientConfig: options.TLS, DisableKeepAlives: true, DisableCompression: true}
	c.ring.Store(&Ring{})
	c.report(errors.New("no daemon has answered yet"))
	go c.run(ctx)
	return c
}

// Ring returns the latest view. It is empty before the first.
func (c *Client) Ring() *Ring { return c.ring.Load() }

// Problem says why the view may be old. It is nil while a daemon is connected.
func (c *Client) Problem() error { return *c.problem.Load() }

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
			before := c.Ring()
			c.report(fmt.Errorf("%s: %w", daemon, c.follow(ctx, daemon, i == 0)))
			if c.Ring() != before {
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
	for event := ""; lines.Scan(); silence.Reset(maxSilence) {
		if name, found := bytes.CutPrefix(lines.Bytes(), []byte("event: ")); found {
			event = string(name)
		} else if data, found := bytes.CutPrefix(lines.Bytes(), []byte("data: ")); found && (event == "ring" || event == "change") {
			if err := c.receive(data, event == "ring", first); err != nil {
				return err
			}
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
	before, after := c.Ring(), &event.Ring
	moved := whole || len(event.Removed) > 0
	if !whole {
		all := slices.DeleteFunc(slices.Clone(before.Instances), func(one Instance) bool { return slices.Contains(event.Removed, one.ID) })
		for _, one := range after.Instances {
			at := slices.IndexFunc(all, func(known Instance) bool { return known.ID == one.ID })
			moved = moved || at < 0 || one.Tokens != nil
			if at < 0 {
				all = append(all, one)
				continue
			}
			if one.Tokens == nil {
				one.Tokens = all[at].Tokens
			}
			all[at] = one
		}
		after.Instances, after.ReplicationFactor, after.ZoneAware, after.points = all, before.ReplicationFactor, before.ZoneAware, before.points
	}
	if !whole || !first {
		after.SelfID = before.SelfID
	}
	if moved {
		slices.SortFunc(after.Instances, func(a, b Instance) int { return cmp.Compare(a.ID, b.ID) })
		after.sortTokens()
	}
	c.ring.Store(after)
	c.report(nil)
	c.once.Do(func() { close(c.known) })
	if c.options.OnChange != nil {
		c.options.OnChange(before, after)
	}
	return nil
}
