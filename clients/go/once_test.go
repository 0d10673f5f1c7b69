package ringdaemon

import (
	"context"
	"errors"
	"fmt"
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
	verb(t, "renew", s.others)
	finish <- nil
	end, _ := verb(t, "end", s.others)
	end.refuse(503, "busy")
	end, ended := verb(t, "end", s.others)
	expect(t, ended.Encode(), "exit_code=0&holder="+asked.Get("holder"))
	end.reply(204, "")
	expect(t, next(t, result), "true <nil>")
}

func TestAPanicIsAFailedRunAndALostReportIsLogged(t *testing.T) {
	s, logs := newScripted(t), captureLog(t)
	result := s.once(func(context.Context) error { panic(strings.Repeat("é", 200)) })
	next(t, s.renewals).reply(200, `{"epoch": 7}`)
	end, ended := verb(t, "end", s.others)
	expect(t, ended.Get("exit_code")+" "+ended.Get("reason"), "1 panic: "+strings.Repeat("é", 113))
	expect(t, []bool{strings.Contains(ended.Get("stderr"), "once_test.go"), len(ended.Get("stderr")) <= 2048}, "[true true]")
	end.refuse(404, "not-found")
	expect(t, []any{strings.HasPrefix(next(t, result), "true panic: "), logs.count("can't report the end")}, "[true 1]")
}

func TestOnceIsOnlyFalseWithoutAnErrorIfTheJobIsRefused(t *testing.T) {
	logs := captureLog(t)
	once := func(status int, body string) error {
		ran, err := Once(patient(t), "report", time.Hour, nothing, OnceOptions{answering(t, status, body), time.Millisecond})
		expect(t, ran, "false")
		return err
	}
	check(t, once(409, `{"type": "/problems/job-refused", "detail": "had its turn", "skipped": false}`))
	check(t, once(409, `{"type": "/problems/job-refused", "detail": "is paused", "skipped": true}`))
	expect(t, []int{logs.count("had its turn"), logs.count("is paused")}, "[0 1]")
	expectError(t, once(503, `{"detail": "no leader"}`), "no decision within 1ms", "no leader")
	expectError(t, once(401, ""), "no token was sent")
	expectError(t, once(404, ""), "too old for jobs")
	expectError(t, once(200, "{}"), "isn't ring-daemon")
	_, err := Once(patient(t), "report", 3600, nothing, OnceOptions{})
	expectError(t, err, "from 1 s to 366 days", "3.6µs")
}

func TestFakeJobsRunOnceInEachPeriod(t *testing.T) {
	jobs, call := NewFakeJobs(), Once
	call = jobs.Once
	once := func(job string, function func(context.Context) error) string {
		return fmt.Sprint(call(patient(t), job, time.Hour, function, OnceOptions{}))
	}
	expect(t, []string{once("a", nothing), once("a", nothing), once("b", nothing)}, "[true <nil> false <nil> true <nil>]")
	jobs.Advance(time.Hour)
	expect(t, once("a", func(context.Context) error {
		jobs.Advance(time.Hour)
		expect(t, once("a", nothing), "false <nil>")
		return errors.New("broken")
	}), "true broken")
	expect(t, jobs.Runs(), "[{a 0s true <nil>} {b 0s true <nil>} {a 1h0m0s true broken}]")
}
