package ringdaemon

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"
)

const (
	maxFallbacks = 8
	maxDeletes   = 4 // attempts if there are fallbacks, without overdue ones
)

// errStillAway is no problem for a worker.
var errStillAway = errors.New("the own daemon doesn't answer yet, while a fallback does")

// grantor gives a worker its items: a pool or an election at a daemon, or the election of a [FakeRing].
type grantor interface {
	// renew may take a few seconds if the request waits. A worker has one renewal under way at a time.
	renew(ctx context.Context, request workRequest) (workAnswer, error)
	leave(ctx context.Context, incarnation string) error
	close()
}

// daemonGrantor asks a worker's own daemon, or while that doesn't answer, the fallbacks that it has named.
type daemonGrantor struct {
	daemon *daemon
	path   string // of the worker
	log    *slog.Logger
	// servesFor is nil except for a ring's candidate, which leads through a fallback only for so much longer.
	servesFor func() time.Duration

	mutex           sync.Mutex   // guards the next fields for a whole request: an aborted renewal may still run when the worker leaves
	known           daemonAnswer // the last answer that listed the items
	choice          daemonChoice
	offer           fallbackOffer // in the own daemon's last answer
	offerSecured    bool          // whether that has used TLS
	ownFailure      string        // the last one
	fallbackFailure string        // the last one since the last answer, as the end of a message
}

type daemonAnswer struct {
	workAnswer
	Digest    string
	Unchanged bool // the items are those of the digest that the request has sent
	Fallback  fallbackOffer
}

type fallbackOffer struct {
	URLs []string
	Host string // what the own daemon calls its host
}

func (g *daemonGrantor) renew(ctx context.Context, request workRequest) (workAnswer, error) {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	sent := leaseClock()
	next := g.choice.attempt(request.waits, sent)
	if next.fallback != nil {
		request.Fallback, request.proof = g.offer.Host, ""
	}
	if g.servesFor != nil && (next.fallback != nil || g.choice.away) {
		left := g.servesFor()
		if left <= 0 {
			request.Max = new(int)
		}
		next.waits = next.waits && (left <= 0 || left >= maxHold)
	}
	query := "?wait=0s&canFallBack=true"
	if next.waits {
		query = "?wait=3s&canFallBack=true"
	}
	if g.known.Digest != "" {
		query += "&known=" + url.QueryEscape(g.known.Digest)
	}
	body, _ := json.Marshal(request) // strings and numbers can't fail
	var answer daemonAnswer
	asked := cmp.Or(next.fallback, g.daemon)
	err := asked.askPromptly(ctx, next.overdueAfter, "POST", g.path+query+request.proof, body, &answer)
	switch {
	case err != nil:
	case answer.Unchanged && g.known.Digest != "":
		answer.Hold, answer.Release, answer.Data = g.known.Hold, g.known.Release, g.known.Data
	case answer.Unchanged, answer.Hold == nil && answer.LeaseMillis == 0:
		err = fmt.Errorf("%s: %w", asked.url, errNoDaemon)
	default:
		g.known = answer
	}
	if err = g.noteResult(ctx, next, err); err != nil {
		return workAnswer{}, err
	}
	g.choice.leased(sent, time.Duration(answer.LeaseMillis)*time.Millisecond)
	if next.fallback == nil {
		g.learn(answer.Fallback)
		return answer.workAnswer, nil
	}
	answer.ProofSocket = ""
	if len(answer.Hold) > 0 && g.servesFor != nil && g.servesFor() <= 0 { // a daemon that thaws passes on old requests for the lead
		answer.Hold, answer.Release = nil, answer.Hold
	}
	return answer.workAnswer, nil
}

// learn takes the fallbacks from an answer of the own daemon.
func (g *daemonGrantor) learn(offer fallbackOffer) {
	secured := g.daemon.secured.Load()
	if !slices.Equal(offer.URLs, g.offer.URLs) || secured != g.offerSecured {
		g.closeFallbacks()
		g.choice.fallbacks = nil
		for _, one := range offer.URLs[:min(len(offer.URLs), maxFallbacks)] {
			if fallback, err := g.daemon.fallback(one); err != nil {
				g.log.Warn("ringdaemon: ignoring one of pools.fallback_urls", "url", withoutPassword(one), "error", err)
			} else {
				g.choice.fallbacks = append(g.choice.fallbacks, fallback)
			}
		}
	}
	g.offer, g.offerSecured = offer, secured
}

// noteResult tells the choice how an attempt has ended, and returns the error for the worker. That of a miss is never a refusal.
func (g *daemonGrantor) noteResult(ctx context.Context, last attempt, err error) error {
	refused := refusalIn(err)
	ended := refused.code == http.StatusGone && refused.Type == "/problems/worker-ended"
	switch {
	case err == nil, ended, last.fallback == nil && refused.code > 0 && refused.code < 500:
		if last.fallback != nil && !g.choice.away {
			g.log.Warn("ringdaemon: using a fallback until the own daemon answers", "fallback", last.fallback.url, "error", g.ownFailure)
		} else if last.fallback == nil && g.choice.away {
			g.log.Info("ringdaemon: using the own daemon again")
			g.closeFallbacks()
		}
		g.choice.answered(last)
		g.fallbackFailure = ""
		return err
	case len(g.choice.fallbacks) == 0:
		return err
	case ctx.Err() != nil:
		return ctx.Err()
	}
	g.choice.missed(last, errors.Is(err, errOverdue), leaseClock())
	// Behind a service, the next connection may reach another daemon. This also ends a handshake that hangs.
	cmp.Or(last.fallback, g.daemon).http.CloseIdleConnections()
	if last.fallback == nil {
		g.ownFailure = err.Error()
	} else {
		g.fallbackFailure = "; the fallback " + err.Error()
	}
	if last.isReturn {
		return errStillAway
	}
	return errors.New(g.ownFailure + g.fallbackFailure)
}

func (g *daemonGrantor) leave(ctx context.Context, incarnation string) error {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	for began, attempts := leaseClock(), 0; ; sleep(ctx, retryPause) {
		next, query := g.choice.attempt(false, leaseClock()), "?incarnation="+incarnation
		if next.fallback != nil {
			query += "&fallback=true"
		}
		err := cmp.Or(next.fallback, g.daemon).askPromptly(ctx, next.overdueAfter, "DELETE", g.path+query, nil, nil)
		if !errors.Is(err, errOverdue) { // the daemons may be electing their leader
			attempts++
		}
		err = g.noteResult(ctx, next, err)
		if g.choice.misses == 0 || len(g.choice.fallbacks) == 0 || attempts == maxDeletes || leaseClock()-began >= leaderTimeout {
			return err
		}
	}
}

func (g *daemonGrantor) close() {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	g.daemon.http.CloseIdleConnections()
	g.closeFallbacks()
}

func (g *daemonGrantor) closeFallbacks() {
	for _, one := range g.choice.fallbacks {
		one.http.CloseIdleConnections()
	}
}
