package ringdaemon

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math/rand"
	"net/url"
	"slices"
	"strings"
	"time"
)

const (
	maxSilence = 25 * time.Second // a daemon sends something at least every 10 s
	maxEvent   = 256 << 20
	firstPause = 100 * time.Millisecond
	maxPause   = 2 * time.Second
)

// keyHashes are those that [Ring.Token] knows. A daemon refuses rings with others.
var keyHashes = []string{"fnv1a", "mixed"}

// stream gets a client's views from daemons.
type stream struct {
	client   *Client
	daemons  []*daemon
	maxPause time.Duration // between attempts, on average
}

func (s stream) run() {
	ctx := s.client.lifetime
	logged := make([]loggedFailures, len(s.daemons))
	for pause := firstPause; ctx.Err() == nil; pause = min(2*pause, s.maxPause) {
		for i, daemon := range s.daemons {
			before := s.client.latest.Load()
			err := fmt.Errorf("%s: %w", daemon.url, s.follow(ctx, daemon, i == 0))
			s.client.report(err)
			if s.client.latest.Load() != before {
				pause, logged[i] = firstPause, loggedFailures{}
				break
			}
			if ctx.Err() == nil && logged[i].add(err) {
				slog.Warn("ringdaemon: can't follow the ring, and will keep trying", "ring", s.client.name, "error", err)
			}
		}
		sleep(ctx, pause/2+time.Duration(rand.Int63n(int64(pause))))
	}
	for _, daemon := range s.daemons {
		daemon.http.CloseIdleConnections()
	}
}

func (s stream) open(ctx context.Context, daemon *daemon) (io.ReadCloser, error) {
	path := ringPath(s.client.name) + "?tokens=true&keyHashes=" + strings.Join(keyHashes, ",")
	return daemon.send(ctx, "GET", path, "text/event-stream", nil)
}

func ringPath(ring string) string { return "/api/v1/rings/" + url.PathEscape(ring) }

// follow reads events until the connection ends, and returns why.
func (s stream) follow(ctx context.Context, daemon *daemon, first bool) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(maxSilence, func() { cancel(errors.New("the daemon is silent")) })
	defer silence.Stop()
	body, err := s.open(ctx, daemon)
	if err != nil {
		var refused *refusal
		if errors.As(err, &refused) && refused.Type == "/problems/unknown-ring" {
			s.client.takeRingForEmpty()
		}
		return err
	}
	defer body.Close()
	if !first {
		go s.awaitFirst(ctx, cancel)
	}
	lines := bufio.NewScanner(body)
	lines.Buffer(nil, maxEvent)
	earlier := s.client.latest.Load()
	for event := ""; lines.Scan(); silence.Reset(maxSilence) {
		if name, found := bytes.CutPrefix(lines.Bytes(), []byte("event: ")); found {
			event = string(name)
		} else if data, found := bytes.CutPrefix(lines.Bytes(), []byte("data: ")); found && (event == "ring" || event == "change") {
			if err := s.client.receive(data, event == "ring", first); err != nil {
				return err
			}
		} else if bytes.HasPrefix(lines.Bytes(), []byte(":")) && s.client.latest.Load() != earlier {
			s.client.signOfLife()
		}
	}
	return cmp.Or(context.Cause(ctx), lines.Err(), io.EOF)
}

func (s stream) awaitFirst(ctx context.Context, leave context.CancelCauseFunc) {
	for sleep(ctx, s.maxPause) {
		attempt, cancel := context.WithTimeout(ctx, maxPause)
		if body, err := s.open(attempt, s.daemons[0]); err == nil {
			body.Close()
			leave(errors.New("returning to the first daemon"))
		}
		cancel()
	}
}

// takeRingForEmpty makes up for a change that a client without a connection misses: a ring of applications disappears with its last instance.
// A fresh view stays, because a daemon that has restarted doesn't know the ring until its processes register again.
func (c *Client) takeRingForEmpty() {
	if last := c.latest.Load(); len(last.registrants) > 0 && c.freshFor() <= 0 {
		c.accept(&Ring{ReplicationFactor: last.ReplicationFactor, ZoneAware: last.ZoneAware, KeyHash: last.KeyHash, SelfID: last.SelfID}, true)
	}
}

// receive takes an event: the whole ring, or a change. Only the first daemon's selfId is that of this host.
func (c *Client) receive(data []byte, whole, first bool) error {
	var event struct {
		Ring
		RestartGraceMillis int64
		Removed            []string
		Instances          []struct {
			Instance
			Reason       string
			Registration *registrant
		}
	}
	if err := json.Unmarshal(data, &event); err != nil {
		return err
	}
	before, after := c.latest.Load(), event.Ring
	if whole && !slices.Contains(keyHashes, after.KeyHash) {
		return setupError{fmt.Errorf("the ring has key_hash %s, which this client doesn't know: upgrade it", after.KeyHash)}
	}
	after.restartGrace, after.registrants = time.Duration(event.RestartGraceMillis)*time.Millisecond, map[string]registrant{}
	if !whole {
		after.ReplicationFactor, after.ZoneAware, after.KeyHash, after.restartGrace = before.ReplicationFactor, before.ZoneAware, before.KeyHash, before.restartGrace
		after.Instances = slices.DeleteFunc(slices.Clone(before.Instances), func(one Instance) bool { return slices.Contains(event.Removed, one.ID) })
		maps.Copy(after.registrants, before.registrants)
		for _, id := range event.Removed {
			delete(after.registrants, id)
		}
	}
	if !whole || !first {
		after.SelfID = before.SelfID
	}
	known := Ring{Instances: after.Instances} // none in a whole ring
	for _, one := range event.Instances {
		if one.Registration != nil {
			one.Registration.reason = one.Reason
			after.registrants[one.ID] = *one.Registration
		}
		at := known.indexOf(one.ID)
		if at < 0 {
			after.Instances = append(after.Instances, one.Instance)
			continue
		}
		if one.Tokens == nil {
			one.Tokens = after.Instances[at].Tokens
		}
		after.Instances[at] = one.Instance
	}
	c.accept(&after, whole)
	return nil
}
