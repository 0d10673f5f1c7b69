package ringdaemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	minPeriod          = time.Second
	maxPeriod          = 366 * 24 * time.Hour
	defaultOnceTimeout = time.Minute
	beginTimeout       = 10 * time.Second // of a request that waits for up to 5 s
	giveBackTimeout    = 4 * time.Second  // of a request that waits for up to 3 s
	endPatience        = time.Minute
	jobPause           = 500 * time.Millisecond // between attempts
	runRenewGap        = time.Second
	runLease           = 30 * time.Second // without a renewal for this long, a run counts as lost
	maxRunWarnings     = 20
	maxDrainedJobs     = 1000
	maxRunReason       = 120  // characters
	maxRunError        = 2048 // bytes
)

var (
	processName  = sync.OnceValues(randomName)
	loggedDrains drainLog
)

// OnceOptions are those of [Once]. All are optional.
type OnceOptions struct {
	// Options say how to reach the daemon. Only the first URL is used.
	Options
	// Timeout is how long Once keeps asking while no daemon or leader answers; default $RING_DAEMON_WAIT, or 60 s. It doesn't limit the function.
	Timeout time.Duration
	// Due is the time for which the scheduler makes this call, and Next the one after it. With them each due time has one run, however
	// late the call is, and the period is the shortest pause of the schedule. A zero time is none. Next needs Due.
	Due, Next time.Time
	// Application names your program, so that the daemon reports another one that uses the same job.
	Application string
}

// Once calls the function unless a process has done so in this period, which is from 1 s to 366 days. Call it in every process,
// at least once in each period. The runs are those of a cron job, with its history, page and alerts.
//
// It returns true if it has called the function, with the function's error. A panic is returned as an error too, and both make the run
// a failed one, which isn't repeated before the next period. It returns false and nil if another process has had the turn, or, with
// a warning in the log, if the turn is skipped or the host is drained. If it can't find out, it returns false and an error.
//
// The function gets ctx, with its epoch for [OnceEpoch]. Once it has begun, it isn't stopped because the daemon is away. If ctx ends
// before that, Once gives the turn back and returns an error.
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
	run := &jobRun{daemon: daemonsOf(options.Options)[0], job: job, holder: holder, every: every, log: slog.With("job", job)}
	defer run.daemon.http.CloseIdleConnections()
	err = run.begin(ctx, cmp.Or(options.Timeout, wait), options)
	if run.epoch != 0 {
		err = ctx.Err()
	}
	if err != nil || run.epoch == 0 {
		run.giveBack(ctx, err)
		if err != nil {
			err = fmt.Errorf("ringdaemon: can't run the job %q: %w", job, err)
		}
		return false, err
	}
	renewing, stopRenewing := context.WithCancel(context.WithoutCancel(ctx))
	defer stopRenewing()
	renewed := make(chan struct{})
	go func() { defer close(renewed); run.renew(renewing) }()
	guard(func() error { return function(context.WithValue(ctx, runEpochKey{}, run.epoch)) }, func(failure error) {
		stopRenewing()
		<-renewed
		err = failure
		run.end(ctx, failure)
	})
	return true, err
}

type runEpochKey struct{}

// OnceEpoch returns the epoch of the run whose function has got this context from [Once], or else 0. It is higher with each run of a job.
// Give it to your storage, so that it can refuse an earlier run.
func OnceEpoch(ctx context.Context) int64 {
	epoch, _ := ctx.Value(runEpochKey{}).(int64)
	return epoch
}

func checkOnce(job string, every time.Duration, function func(context.Context) error, options OnceOptions) error {
	due, next := options.Due, options.Next
	switch {
	case job == "" || function == nil || options.Timeout < 0:
		return errors.New("ringdaemon: Once needs a job's name and a function, and Timeout can't be negative")
	case every < minPeriod || every > maxPeriod:
		return fmt.Errorf("ringdaemon: the period of the job %q must be from 1 s to 366 days, such as time.Hour, not %v", job, every)
	case due.IsZero() && !next.IsZero():
		return fmt.Errorf("ringdaemon: Next of the job %q needs Due, the time for which this call is scheduled, but that is zero", job)
	case !isDueTime(due) || !isDueTime(next):
		return fmt.Errorf("ringdaemon: the job %q can't be due at %v and next at %v: check the clock, and whether seconds and milliseconds were mixed up", job, due, next)
	case !next.IsZero() && next.UnixMilli() <= due.UnixMilli():
		return fmt.Errorf("ringdaemon: Next of the job %q must be later than Due, but %v isn't later than %v", job, next, due)
	}
	return nil
}

// isDueTime accepts none, and what a daemon does: up to 14 digits of Unix milliseconds, but not 10, which are probably seconds.
func isDueTime(due time.Time) bool {
	within := func(from, until int64) bool {
		return !due.Before(time.UnixMilli(from)) && due.Before(time.UnixMilli(until))
	}
	return due.IsZero() || within(1, 1e9) || within(1e10, 1e14)
}

// turnOf returns the least time between two runs.
func turnOf(every time.Duration) time.Duration { return (every * 5 / 6).Truncate(time.Millisecond) }

// jobRun is one attempt to run a job. One goroutine uses it at a time.
type jobRun struct {
	daemon      *daemon
	job, holder string
	every       time.Duration
	log         *slog.Logger
	mayHaveTurn bool          // a request was granted, or its answer is unknown
	epoch       int64         // 0 until a grant has arrived
	renewed     time.Duration // on the lease clock: when the last request that confirmed the run was sent
	paused      bool          // a pause of the renewals has been logged
	warnings    []string      // those of the daemon that have been logged
}

// post returns the epoch in the answer, if it has one. It logs the daemon's warning, which any answer may have.
func (r *jobRun) post(ctx context.Context, limit time.Duration, verb string, query url.Values) (int64, error) {
	query.Set("holder", r.holder)
	if r.epoch != 0 {
		query.Set("epoch", fmt.Sprint(r.epoch))
	}
	var answer struct {
		Epoch   int64
		Warning string
	}
	err := r.daemon.askWithin(ctx, limit, "POST", "/api/v1/jobs/"+url.PathEscape(r.job)+"/"+verb+"?"+query.Encode(), nil, &answer)
	if verb == "end" && errors.Is(err, errNoDaemon) {
		err = nil // without a warning, the answer has no body
	}
	if warning := cmp.Or(answer.Warning, refusalIn(err).Warning); warning != "" && !slices.Contains(r.warnings, warning) && len(r.warnings) < maxRunWarnings {
		r.warnings = append(r.warnings, warning)
		r.log.Warn("ringdaemon: the daemon warns about the job", "warning", warning)
	}
	return answer.Epoch, err
}

// begin sets the epoch if this process gets the turn. The timeout counts from the last answer that told it to wait.
func (r *jobRun) begin(ctx context.Context, timeout time.Duration, options OnceOptions) error {
	process, err := processName()
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return err
	}
	query := url.Values{"every": {millis(r.every)}, "polling": {"true"}, "wait": {"5s"}, "process": {process}}
	for name, due := range map[string]time.Time{"due": options.Due, "next": options.Next} {
		if !due.IsZero() {
			query.Set(name, fmt.Sprint(due.UnixMilli()))
		}
	}
	if options.Application != "" {
		query.Set("application", options.Application)
	}
	called := time.Now()
	for answered, first := called, true; ; first = false {
		query.Set("waited", millis(time.Since(called)))
		r.renewed = leaseClock()
		r.epoch, err = r.post(ctx, beginTimeout, "begin", query)
		r.mayHaveTurn = r.mayHaveTurn || r.epoch != 0 || err != nil && !isFinal(err)
		switch refused := refusalIn(err); {
		case err == nil && r.epoch == 0:
			return fmt.Errorf("%s: %w", r.daemon.url, errNoDaemon)
		case err == nil:
			return nil
		case refused.Type == "/problems/job-refused":
			r.logRefusal(refused, options)
			return nil
		case refused.Type == "/problems/job-waiting":
			answered = time.Now()
		case isFinal(err):
			return err
		case time.Since(answered) >= timeout:
			return fmt.Errorf("no decision within %v: %w", timeout, err)
		}
		if first && ctx.Err() == nil {
			r.log.Warn("ringdaemon: no decision on the job's turn yet, and will keep asking", "error", err)
		}
		if !sleep(ctx, jobPause) {
			return errors.Join(ctx.Err(), err)
		}
	}
}

func (r *jobRun) logRefusal(refused *refusal, options OnceOptions) {
	if refused.Skipped {
		r.log.Warn("ringdaemon: the job's turn is skipped", "reason", refused.Detail)
	} else if refused.Drained && (!options.Due.IsZero() || loggedDrains.add(r.job, turnOf(r.every))) {
		r.log.Warn("ringdaemon: the job doesn't run here, because this host is drained; it runs only if a process on another host asks")
	}
}

// drainLog lets a program that polls log a drained host once in each turn.
type drainLog struct {
	mutex sync.Mutex
	until map[string]time.Time // by job
}

// add says whether the refusal should be logged.
func (l *drainLog) add(job string, turn time.Duration) bool {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if time.Now().Before(l.until[job]) {
		return false
	}
	if l.until == nil || len(l.until) >= maxDrainedJobs {
		l.until = map[string]time.Time{}
	}
	l.until[job] = time.Now().Add(turn)
	return true
}

// giveBack frees the turn of a call whose function won't start, if it may have got one.
func (r *jobRun) giveBack(ctx context.Context, cause error) {
	if !r.mayHaveTurn {
		return
	}
	reason := "the call ended before its function began"
	_, err := r.post(context.WithoutCancel(ctx), giveBackTimeout, "end", url.Values{"unstarted": {"true"}, "stopped": {"true"}, "reason": {reason}})
	if err == nil {
		r.log.Warn("ringdaemon: the job gives its turn back, and doesn't run unless a process asks again",
			"reason", cmp.Or(cause, errors.New("the answer to its request was lost")))
	} else if r.epoch != 0 { // otherwise it probably had no turn
		r.log.Error("ringdaemon: the job hasn't started, and its turn can't be given back", "error", err)
	}
}

func (r *jobRun) renew(ctx context.Context) {
	var logged loggedFailures
	for sleep(ctx, runRenewGap) {
		sent := leaseClock()
		_, err := r.post(ctx, leaderTimeout, "renew", url.Values{"every": {millis(r.every)}})
		r.checkRenewed()
		if err == nil {
			logged, r.renewed = loggedFailures{}, sent
		} else if ctx.Err() == nil && refusalIn(err).Warning == "" && logged.add(err) {
			r.log.Warn("ringdaemon: can't renew the job's run, which goes on but may count as lost; will keep trying", "error", err)
		}
	}
}

func (r *jobRun) checkRenewed() {
	if pause := leaseClock() - r.renewed; pause > runLease && !r.paused {
		r.paused = true
		r.log.Warn("ringdaemon: the job's run wasn't renewed in time, so another may have begun beside it; the daemon was away, or this process stood still",
			"pause", pause.Round(time.Second))
	}
}

// end reports the result. If ctx has ended, the process is about to exit, so it tries only once.
func (r *jobRun) end(ctx context.Context, failure error) {
	r.checkRenewed()
	query := url.Values{"exit_code": {"0"}}
	if ctx.Err() == context.Canceled && (errors.Is(failure, context.Canceled) || errors.Is(failure, context.Cause(ctx))) {
		query = url.Values{"stopped": {"true"}, "reason": {"It was told to stop."}}
	} else if failure != nil {
		text := fmt.Sprint(failure) // its start is kept, because a stack of Go begins with the innermost call
		text = strings.ToValidUTF8(text[:min(len(text), maxRunError)], "")
		query = url.Values{"exit_code": {"1"}, "reason": {runReason(failure)}, "stderr": {text}}
	}
	for began := time.Now(); ; {
		query.Set("waited", millis(time.Since(began)))
		_, err := r.post(context.WithoutCancel(ctx), leaderTimeout, "end", query)
		if err == nil {
			return
		}
		if isFinal(err) || time.Since(began) >= endPatience || !sleep(ctx, jobPause) {
			r.log.Error("ringdaemon: can't report the end of the job's run, which will count as lost", "error", err)
			return
		}
	}
}

// runReason names only the type of an error, because everybody may read it. The text can have secrets.
func runReason(failure error) string {
	name := fmt.Sprintf("%T", failure)
	switch name {
	case "*fmt.wrapError":
		return runReason(errors.Unwrap(failure))
	case "*errors.errorString", "<nil>":
		return "error"
	case "*ringdaemon.panicError":
		return "panic"
	}
	return fmt.Sprintf("%.*s", maxRunReason, name)
}
