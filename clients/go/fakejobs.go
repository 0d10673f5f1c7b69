package ringdaemon

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// FakeJobs stands in for [Once] in unit tests, without a daemon. Its clock stands still until the test advances it.
// Let your code call Once through a variable, and set that to [FakeJobs.Once] in tests. Any goroutine can use it.
type FakeJobs struct {
	mutex sync.Mutex
	now   time.Duration
	last  map[string]*FakeRun // by job; nil before its first run
	runs  []*FakeRun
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
	return &FakeJobs{last: map[string]*FakeRun{}}
}

// Once is like the function [Once]. As with a daemon, a job is due again after five sixths of its period, unless it still runs.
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
	run := f.begin(job, every)
	if run == nil {
		return false, nil
	}
	guard(func() error { return function(ctx) }, func(failure error) {
		f.mutex.Lock()
		defer f.mutex.Unlock()
		run.Ended, run.Err, err = true, failure, failure
	})
	return true, err
}

// begin returns nil if the job isn't due.
func (f *FakeJobs) begin(job string, every time.Duration) *FakeRun {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if last := f.last[job]; last != nil && (!last.Ended || f.now-last.Began < every*5/6) {
		return nil
	}
	run := &FakeRun{Job: job, Began: f.now}
	f.last[job], f.runs = run, append(f.runs, run)
	return run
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
