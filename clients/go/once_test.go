package ringdaemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"testing"
	"time"
)

// once calls Once in the background. Both of its results arrive as one text.
func (s *scripted) once(function func(context.Context) error) <-chan string {
	ctx, result := patient(s.t), make(chan string, 1)
	go func() {
		result <- fmt.Sprint(Once(ctx, "report", time.Hour, function, OnceOptions{Options: s.options}))
	}()
	return result
}

// verb skips other requests about the job, and returns the query too.
func verb(t *testing.T, name string, calls <-chan *call) (*call, url.Values) {
	for {
		request := next(t, calls)
		if text, found := strings.CutPrefix(request.line, "POST /api/v1/jobs/report/"+name+"?"); found {
			query, err := url.ParseQuery(text)
			check(t, err)
			return request, query
		}
	}
}

func nothing(context.Context) error { return nil }

func TestOnceWaitsForItsTurnRenewsItAndReportsTheEnd(t *testing.T) {
	s, finish := newScripted(t), make(chan error)
	result := s.once(func(context.Context) error { return <-finish })
	next(t, s.renewals).refuse(503, "busy")
	next(t, s.renewals).refuse(409, "job-waiting")
	begin, asked := verb(t, "begin", s.renewals)
	waited, err := time.ParseDuration(asked.Get("waited"))
	expect(t, []any{asked.Get("every"), asked.Get("polling"), waited >= 2*jobPause, err}, "[3600000ms true true <nil>]")
	begin.reply(200, `{"epoch": 7}`)
	renewal, renewed := verb(t, "renew", s.others)
	expect(t, renewed.Get("holder"), asked.Get("holder"))
	renewal.refuse(503, "busy")
	expectBy(t, leaseClock()+time.Second, "the next renewal", func() bool { return len(s.others) > 0 })
	verb(t, "renew", s.others)
	finish <- nil
	end, _ := verb(t, "end", s.others)
	end.refuse(503, "busy")
	end, ended := verb(t, "end", s.others)
	expect(t, ended.Encode(), "epoch=7&exit_code=0&holder="+asked.Get("holder")+"&waited="+ended.Get("waited"))
	waited, err = time.ParseDuration(ended.Get("waited"))
	expect(t, []any{waited >= jobPause, err}, "[true <nil>]")
	end.reply(204, "")
	expect(t, next(t, result), "true <nil>")
}

func TestAPanicIsAFailedRunAndALostReportIsLogged(t *testing.T) {
	s, logs := newScripted(t), captureLog(t)
	result := s.once(func(context.Context) error { panic(strings.Repeat("é", 200)) })
	next(t, s.renewals).reply(200, `{"epoch": 7}`)
	end, ended := verb(t, "end", s.others)
	expect(t, ended.Get("exit_code")+" "+ended.Get("reason"), "1 panic")
	expect(t, []bool{strings.Contains(ended.Get("stderr"), "once_test.go"), len(ended.Get("stderr")) <= 2048}, "[true true]")
	end.refuse(404, "not-found")
	expect(t, []any{strings.HasPrefix(next(t, result), "true panic: "), logs.count("can't report the end")}, "[true 1]")
}

func TestOnceIsOnlyFalseWithoutAnErrorIfTheJobIsRefused(t *testing.T) {
	logs := captureLog(t)
	once := func(status int, body string) error {
		ran, err := Once(patient(t), "report", time.Hour, nothing, OnceOptions{Options: answering(t, status, body), Timeout: time.Millisecond})
		expect(t, ran, "false")
		return err
	}
	check(t, once(409, `{"type": "/problems/job-refused", "detail": "had its turn", "skipped": false}`))
	check(t, once(409, `{"type": "/problems/job-refused", "detail": "is paused", "skipped": true}`))
	expect(t, []int{logs.count("had its turn"), logs.count("is paused")}, "[0 1]")
	expectError(t, once(503, `{"detail": "no leader"}`), "no decision within 1ms", "no leader")
	expectError(t, once(401, ""), "no token was sent")
	expectError(t, once(404, ""), "404")
	expectError(t, once(200, "{}"), "isn't ring-daemon")
	_, err := Once(patient(t), "report", 3600, nothing, OnceOptions{})
	expectError(t, err, "from 1 s to 366 days", "3.6µs")
}

var nine = time.Date(2026, 1, 1, 9, 0, 0, 0, time.UTC)

func TestOnceSendsItsDueTimesAndTheFunctionLearnsItsEpoch(t *testing.T) {
	s := newScripted(t)
	ask := func(options OnceOptions) url.Values {
		options.Options = s.options
		ended := start(t, func(ctx context.Context) error {
			_, err := Once(ctx, "report", time.Minute, func(ctx context.Context) error { return fmt.Errorf("epoch %d", OnceEpoch(ctx)) }, options)
			return err
		})
		begin, asked := verb(t, "begin", s.renewals)
		begin.reply(200, `{"epoch": 7}`)
		end, _ := verb(t, "end", s.others)
		end.reply(204, "")
		expect(t, next(t, ended), "epoch 7")
		return asked
	}
	with, without := ask(OnceOptions{Due: nine, Next: nine.Add(5 * time.Minute), Application: "a shop"}), ask(OnceOptions{})
	expect(t, []string{with.Get("due"), with.Get("next"), with.Get("application")}, "[1767258000000 1767258300000 a shop]")
	expect(t, []bool{without.Has("due"), without.Has("next"), without.Has("application"), with.Get("process") == ""}, "[false false false false]")
	expect(t, []any{without.Get("process"), OnceEpoch(patient(t))}, "["+with.Get("process")+" 0]")
}

func TestAMalformedDueTimeIsExplainedAndTakesNoTurn(t *testing.T) {
	s, jobs := newScripted(t), NewFakeJobs()
	for _, one := range []struct {
		due, next time.Time
		cause     string
	}{
		{time.Time{}, nine, "needs Due"},
		{nine, nine.Add(time.Microsecond), "later than Due"},
		{time.Unix(0, 0), time.Time{}, "check the clock"},
		{time.UnixMilli(nine.Unix()), time.Time{}, "seconds and milliseconds"},
		{nine, time.Unix(nine.UnixMilli(), 0), "seconds and milliseconds"},
	} {
		options := OnceOptions{Options: s.options, Due: one.due, Next: one.next}
		_, err := Once(patient(t), "report", time.Minute, nothing, options)
		expectError(t, err, one.cause)
		_, err = jobs.Once(patient(t), "report", time.Minute, nothing, options)
		expectError(t, err, one.cause)
	}
	expect(t, []int{len(s.renewals), len(jobs.Runs())}, "[0 0]")
}

func TestADrainedHostIsLoggedForEachDueTimeButNotForEachPoll(t *testing.T) {
	loggedDrains.until = nil
	logs, drained := captureLog(t), answering(t, 409, `{"type": "/problems/job-refused", "drained": true}`)
	for _, due := range []time.Time{{}, {}, nine} {
		expect(t, fmt.Sprint(Once(patient(t), "report", time.Hour, nothing, OnceOptions{Options: drained, Due: due})), "false <nil>")
	}
	expect(t, logs.count("is drained"), "2")
}

func TestEachWarningOfTheDaemonIsLoggedOnce(t *testing.T) {
	s, logs, finish := newScripted(t), captureLog(t), make(chan error)
	result := s.once(func(context.Context) error { return <-finish })
	next(t, s.renewals).reply(200, `{"epoch": 7, "warning": "wrong clock"}`)
	for range 2 {
		renewal, _ := verb(t, "renew", s.others)
		renewal.reply(409, `{"type": "/problems/job-refused", "warning": "another run"}`)
	}
	verb(t, "renew", s.others)
	finish <- nil
	end, _ := verb(t, "end", s.others)
	end.reply(200, `{"warning": "overlapped"}`)
	expect(t, next(t, result), "true <nil>")
	expect(t, []int{logs.count("wrong clock"), logs.count("another run"), logs.count("overlapped"), logs.count("WARN")}, "[1 1 1 3]")
}

func TestARunThatStoodStillSaysSoAlthoughTheDaemonDoesNot(t *testing.T) {
	logs := captureLog(t)
	for _, pause := range []time.Duration{0, 30*time.Second + time.Millisecond} {
		run := jobRun{daemon: daemonsOf(answering(t, 204, ""))[0], log: slog.Default(), renewed: leaseClock() - pause}
		run.end(patient(t), nil)
	}
	expect(t, []int{logs.count("wasn't renewed in time"), logs.count("ERROR")}, "[1 0]")
}

func TestACallThatIsCancelledWhileItAsksGivesItsTurnBack(t *testing.T) {
	s, logs := newScripted(t), captureLog(t)
	ctx, cancel := context.WithCancel(patient(t))
	ended := start(t, func(context.Context) error {
		ran, err := Once(ctx, "report", time.Hour, nothing, OnceOptions{Options: s.options})
		expect(t, ran, "false")
		return err
	})
	_, asked := verb(t, "begin", s.renewals)
	cancel()
	end, sent := verb(t, "end", s.others)
	expect(t, []any{sent.Get("holder"), sent.Get("unstarted"), sent.Get("stopped"), sent.Has("exit_code")}, "["+asked.Get("holder")+" true true false]")
	end.reply(204, "")
	expect(t, []any{errors.Is(next(t, ended), context.Canceled), logs.count("gives its turn back")}, "[true 1]")
}

func TestFakeJobsRunOnceInEachPeriod(t *testing.T) {
	jobs, call := NewFakeJobs(), Once
	call = jobs.Once
	once := func(job string, function func(context.Context) error) string {
		return fmt.Sprint(call(patient(t), job, time.Hour, function, OnceOptions{}))
	}
	expect(t, []string{once("a", nothing), once("a", nothing), once("b", nothing)}, "[true <nil> false <nil> true <nil>]")
	jobs.Advance(time.Hour)
	expect(t, once("a", func(ctx context.Context) error {
		jobs.Advance(time.Hour)
		expect(t, once("a", nothing), "false <nil>")
		return fmt.Errorf("epoch-%d", OnceEpoch(ctx))
	}), "true epoch-3")
	expect(t, jobs.Runs(), "[{a 0s true <nil>} {b 0s true <nil>} {a 1h0m0s true epoch-3}]")
}
