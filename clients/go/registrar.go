package ringdaemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"
)

const (
	// maxAnswerTime is how long a daemon may take for a request, beyond the time that it was asked to wait.
	maxAnswerTime = 5 * time.Second
	// handoverDelay lets the other instances learn of a new one, so that it fetches no key that they still write without it.
	handoverDelay = time.Second
	// maxReconnectPause gets the view back within about half a second of the daemon's return.
	maxReconnectPause = 400 * time.Millisecond
)

// registrar is where a [Registration] is kept: a daemon, or a [FakeRing].
type registrar interface {
	// put registers or renews. If nothing changes, the answer may take as long as wait.
	put(ctx context.Context, id string, request registrationRequest, wait time.Duration) (confirmation, error)
	remove(ctx context.Context, id, incarnation string) error
	// feed begins to give a client its views.
	feed(client *Client)
	handoverDelay() time.Duration
	// election returns the ring's election, for a candidate of a registration.
	election(candidate string, of *Registration) grantor
}

type registrationRequest struct {
	Incarnation  string            `json:"incarnation"`
	State        string            `json:"state"`
	Address      string            `json:"address,omitempty"`
	Port         int               `json:"port,omitempty"`
	Zone         string            `json:"zone,omitempty"`
	Weight       int               `json:"weight,omitempty"`
	Labels       map[string]string `json:"labels,omitempty"`
	Replicas     int               `json:"replicas,omitempty"`
	Spread       Spread            `json:"spread,omitempty"`
	TTL          string            `json:"ttl,omitempty"`
	RegisteredAt string            `json:"registeredAt,omitempty"`
	handover     string            // of a renewal; sent in the query
}

type confirmation struct {
	Incarnation  string
	RegisteredAt string
	ValidMillis  int64 // from before the request was sent
}

// daemonRegistrar registers at the first daemon, and follows the ring at any of them.
type daemonRegistrar struct {
	ring    string
	daemons []*daemon
}

func (d daemonRegistrar) put(ctx context.Context, id string, request registrationRequest, wait time.Duration) (answer confirmation, err error) {
	body, _ := json.Marshal(request) // strings and numbers can't fail
	query := ""
	if wait > 0 {
		query = fmt.Sprintf("?wait=%dms&handover=%s", wait.Milliseconds(), request.handover)
	}
	text, err := d.send(ctx, "PUT", id, query, body, wait)
	if err == nil && (json.Unmarshal(text, &answer) != nil || answer.Incarnation != request.Incarnation) {
		err = setupError{fmt.Errorf("the server at %s isn't ring-daemon: check the URL", d.daemons[0].url)}
	}
	return answer, err
}

func (d daemonRegistrar) remove(ctx context.Context, id, incarnation string) error {
	defer d.daemons[0].http.CloseIdleConnections()
	_, err := d.send(ctx, "DELETE", id, "?incarnation="+incarnation, nil, 0)
	return err
}

func (d daemonRegistrar) feed(client *Client) { go stream{client, d.daemons, maxReconnectPause}.run() }

func (daemonRegistrar) handoverDelay() time.Duration { return handoverDelay }

func (d daemonRegistrar) election(candidate string, of *Registration) grantor {
	at := electionAt(d.daemons[0], d.ring, candidate)
	at.servesFor = func() time.Duration { return min(time.Until(*of.validUntil.Load()), of.client.freshFor()) }
	return at
}

func (d daemonRegistrar) send(ctx context.Context, method, id, query string, body []byte, wait time.Duration) (text []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, wait+maxAnswerTime)
	defer cancel()
	answer, err := d.daemons[0].send(ctx, method, ringPath(d.ring)+"/registrations/"+url.PathEscape(id)+query, "application/json", body)
	if err == nil {
		defer answer.Close()
		text, err = io.ReadAll(io.LimitReader(answer, maxAnswer))
	}
	var refused *refusal
	switch {
	case err == nil:
		return text, nil
	case !errors.As(err, &refused):
	case refused.Type == "/problems/id-taken":
		err = fmt.Errorf("%w: %s", ErrIDTaken, refused.Detail)
	}
	return nil, fmt.Errorf("%s: %w", d.daemons[0].url, err)
}

// isFinal says whether a request that failed would fail again.
func isFinal(err error) bool {
	var refused *refusal
	if errors.As(err, &refused) {
		busy := refused.code >= 500 || refused.code == http.StatusRequestTimeout || refused.code == http.StatusTooManyRequests
		return !busy || refused.Type == "/problems/too-many-registrations"
	}
	return errors.As(err, &setupError{})
}
