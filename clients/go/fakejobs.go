package ringdaemon

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// FakeJobs replaces [Once] in unit tests, without a daemon. Its clock stands still until the test advances it.
// Let your code call Once through a variable, and set that to [FakeJobs.Once] in tests. Any goroutine can use it.
type FakeJobs struct {
	mutex sync.Mutex
	now   time.Duration
	last  map[string]fakeTurn // by job
	runs  []*FakeRun
}

// fakeTurn is the latest turn of a job. Its run is nil before the first.
type fakeTurn struct {
	run   *FakeRun
	due   time.Time
	every time.Duration
}

// FakeRun is a call of a job's function.
type FakeRun struct {
	Job   string
	Began time.Duration // on the clock of the [FakeJobs], which starts at 0
	Ended bool
	Err   error // the function's error or panic
}

// NewFakeJobs returns jobs of which none has run yet.
func NewFakeJobs() *FakeJobs {
	announce("FakeJobs", "runs every job")
	return &FakeJobs{last: map[string]fakeTurn{}}
}

// Once is like the function [Once]. As with a daemon, a job is due again after five sixths of its period, unless it still runs.
// Between two calls with due times, those count instead of the clock.
func (f *FakeJobs) Once(ctx context.Context, job string, every time.Duration, function func(context.Context) error, options OnceOptions) (bool, error) {
	err := checkOnce(job, every, function, options)
	if err != nil {
		return false, err
	}
	if err := require(validJob.MatchString(job), "name for a job", job, "1 to 128 letters, digits and _ . @ : -, beginning with a letter, digit or _"); err != nil {
		return false, fmt.Errorf("ringdaemon: %w", err)
	}
	if ctx.Err() != nil {
		return false, ctx.Err()
	}
	run, epoch := f.begin(job, every, options.Due)
	if run == nil {
		return false, nil
	}
	guard(func() error { return function(context.WithValue(ctx, runEpochKey{}, epoch)) }, func(failure error) {
		f.mutex.Lock()
		defer f.mutex.Unlock()
		run.Ended, run.Err, err = true, failure, failure
	})
	return true, err
}

// begin returns the run and its epoch, or nil if the job isn't due.
func (f *FakeJobs) begin(job string, every time.Duration, due time.Time) (*FakeRun, int64) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if last := f.last[job]; last.run != nil {
		since := f.now - last.run.Began
		if !due.IsZero() && !last.due.IsZero() {
			since = due.Sub(last.due)
		}
		if !last.run.Ended || since < turnOf(min(every, last.every)) {
			return nil, 0
		}
	}
	run := &FakeRun{Job: job, Began: f.now}
	f.last[job], f.runs = fakeTurn{run, due, every}, append(f.runs, run)
	return run, int64(len(f.runs))
}

// Advance moves the clock forward. It panics if the duration is negative.
func (f *FakeJobs) Advance(duration time.Duration) {
	if duration < 0 {
		must(fmt.Errorf("the clock can't go back by %v", -duration))
	}
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.now += duration
}

// Runs returns the runs of all jobs, the oldest first.
func (f *FakeJobs) Runs() (runs []FakeRun) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	for _, run := range f.runs {
		runs = append(runs, *run)
	}
	return runs
}
