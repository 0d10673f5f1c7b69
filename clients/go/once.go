package ringdaemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"time"
)

const (
	minPeriod          = time.Second
	maxPeriod          = 366 * 24 * time.Hour
	defaultOnceTimeout = time.Minute
	beginTimeout       = 10 * time.Second // of a request that waits for up to 5 s
	endPatience        = time.Minute
	jobPause           = 500 * time.Millisecond // between attempts
	runRenewGap        = time.Second
	maxRunReason       = 120  // characters
	maxRunError        = 2048 // bytes
)

// OnceOptions are those of [Once]. All are optional.
type OnceOptions struct {
	// Options say how to reach the daemon. Only the first URL is used.
	Options
	// Timeout is how long Once keeps asking while no daemon or leader answers; default $RING_DAEMON_WAIT, or 60 s. It doesn't limit the function.
	Timeout time.Duration
}

// Once calls the function unless a process has done so in this period, which is from 1 s to 366 days. Call it in every process,
// at least once in each period. The runs are those of a cron job, with its history, page and alerts.
//
// It returns true if it has called the function, with the function's error. A panic is returned as an error too, and both make the run
// a failed one, which isn't repeated before the next period. It returns false and nil if another process has had the turn, or the job
// is paused or still runs. If it can't find out, it returns false and an error.
//
// The function gets ctx. Once it has begun, it isn't stopped because the daemon is away.
func Once(ctx context.Context, job string, every time.Duration, function func(context.Context) error, options OnceOptions) (bool, error) {
	if err := checkOnce(job, every, function, options); err != nil {
		return false, err
	}
	wait, err := daemonWait(defaultOnceTimeout)
	if err != nil {
		return false, fmt.Errorf("ringdaemon: %w", err)
	}
	holder, err := randomName()
	if err != nil {
		return false, err
	}
	run := jobRun{daemonsOf(options.Options)[0], job, holder, every, slog.With("job", job)}
	defer run.daemon.http.CloseIdleConnections()
	granted, err := run.begin(ctx, cmp.Or(options.Timeout, wait))
	if err != nil {
		return false, fmt.Errorf("ringdaemon: can't find out whether to run the job %q: %w", job, err)
	}
	if !granted {
		return false, nil
	}
	renewing, stopRenewing := context.WithCancel(context.WithoutCancel(ctx))
	defer stopRenewing()
	go run.renew(renewing)
	guard(func() error { return function(ctx) }, func(failure error) {
		stopRenewing()
		err = failure
		run.end(ctx, failure)
	})
	return true, err
}

func checkOnce(job string, every time.Duration, function func(context.Context) error, options OnceOptions) error {
	switch {
	case job == "" || function == nil || options.Timeout < 0:
		return errors.New("ringdaemon: Once needs a job's name and a function, and Timeout can't be negative")
	case every < minPeriod || every > maxPeriod:
		return fmt.Errorf("ringdaemon: the period of the job %q must be from 1 s to 366 days, such as time.Hour, not %v", job, every)
	}
	return nil
}

// jobRun is one attempt to run a job.
type jobRun struct {
	daemon      *daemon
	job, holder string
	every       time.Duration
	log         *slog.Logger
}

func (r jobRun) path(verb string, query url.Values) string {
	query.Set("holder", r.holder)
	return "/api/v1/jobs/" + url.PathEscape(r.job) + "/" + verb + "?" + query.Encode()
}

// begin says whether this process has got the turn. The timeout counts from the last answer that told it to wait.
func (r jobRun) begin(ctx context.Context, timeout time.Duration) (bool, error) {
	called := time.Now()
	for answered, first := called, true; ; first = false {
		query := url.Values{"every": {millis(r.every)}, "polling": {"true"}, "wait": {"5s"}, "waited": {millis(time.Since(called))}}
		var granted struct{ Epoch int64 }
		err := r.daemon.askWithin(ctx, beginTimeout, "POST", r.path("begin", query), nil, &granted)
		switch refused := refusalIn(err); {
		case err == nil && granted.Epoch == 0:
			return false, fmt.Errorf("%s: %w", r.daemon.url, errNoDaemon)
		case err == nil:
			return true, nil
		case refused.Type == "/problems/job-refused":
			if refused.Skipped {
				r.log.Warn("ringdaemon: the job's turn is skipped", "reason", refused.Detail)
			}
			return false, nil
		case refused.Type == "/problems/job-waiting":
			answered = time.Now()
		case isFinal(err):
			return false, explainTooOld(err, "jobs")
		case time.Since(answered) >= timeout:
			return false, fmt.Errorf("no decision within %v: %w", timeout, err)
		}
		if first && ctx.Err() == nil {
			r.log.Warn("ringdaemon: no decision on the job's turn yet, and will keep asking", "error", err)
		}
		if !sleep(ctx, jobPause) {
			return false, errors.Join(ctx.Err(), err)
		}
	}
}

func (r jobRun) renew(ctx context.Context) {
	var logged loggedFailures
	for sleep(ctx, runRenewGap) {
		err := r.daemon.ask(ctx, "POST", r.path("renew", url.Values{"every": {millis(r.every)}}), nil, nil)
		if err == nil {
			logged = loggedFailures{}
		} else if ctx.Err() == nil && logged.add(err) {
			r.log.Warn("ringdaemon: can't renew the job's run, which goes on but may count as lost; will keep trying", "error", err)
		}
	}
}

// end reports the result. If ctx has ended, the process is about to exit, so it tries only once.
func (r jobRun) end(ctx context.Context, failure error) {
	query := url.Values{"exit_code": {"0"}}
	if failure != nil {
		text := fmt.Sprint(failure) // its start is kept, because a stack of Go begins with the innermost call
		text = strings.ToValidUTF8(text[:min(len(text), maxRunError)], "")
		query = url.Values{"exit_code": {"1"}, "reason": {fmt.Sprintf("%.*s", maxRunReason, reasonOf(failure))}, "stderr": {text}}
	}
	for began := time.Now(); ; {
		err := r.daemon.ask(context.WithoutCancel(ctx), "POST", r.path("end", query), nil, nil)
		if err == nil {
			return
		}
		if isFinal(err) || time.Since(began) >= endPatience || !sleep(ctx, jobPause) {
			r.log.Error("ringdaemon: can't report the end of the job's run, which will count as lost", "error", err)
			return
		}
	}
}
