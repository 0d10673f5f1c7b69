package ringdaemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestTheWorkerCasesOfAllClients(t *testing.T) {
	text, err := os.ReadFile("../../ring-core/src/test/resources/client/worker.txt")
	check(t, err)
	cases := strings.Split(string(text), "\ncase ")[1:]
	expect(t, len(cases) > 10, "true")
	for _, one := range cases {
		lines := strings.Split(strings.TrimSpace(one), "\n")
		t.Run(lines[0], func(t *testing.T) {
			run := &workerCase{t: t, rules: newWorkRules("w", 2*time.Second)}
			for _, line := range lines[1:] {
				if line == "election" {
					run.rules.election = true
					continue
				}
				question, want, _ := strings.Cut(line, " =")
				words := strings.Fields(question)
				now, err := time.ParseDuration(words[0] + "s")
				check(t, err)
				if found := run.apply(now, words[1], words[2:]); found != strings.TrimSpace(want) {
					t.Fatalf("%s: got %q", line, found)
				}
			}
		})
	}
}

type workerCase struct {
	t       *testing.T
	rules   *workRules
	request workRequest
}

func (c *workerCase) number(text string) int64 {
	number, err := strconv.ParseInt(text, 10, 64)
	check(c.t, err)
	return number
}

func (c *workerCase) items(text string) map[string]int64 {
	items := map[string]int64{}
	for _, one := range strings.Split(text, ",") {
		if name, epoch, found := strings.Cut(one, ":"); found {
			items[name] = c.number(epoch)
		}
	}
	return items
}

func (c *workerCase) apply(now time.Duration, kind string, words []string) string {
	switch kind {
	case "ask":
		return c.ask(now)
	case "answer":
		c.rules.answered(c.request, workAnswer{c.number(words[0]), 1000 * c.number(words[1]), c.items(words[2]), c.items(words[3]), nil, "", ""}, now)
	case "refuse":
		c.rules.failed(c.request, words[0] == "410", now)
	case "return":
		c.rules.returned(words[0], nil, now)
	case "lapse":
		c.rules.lapsed(words[0])
		c.rules.returned(words[0], nil, now)
	case "fail":
		c.rules.returned(words[0], errors.New(append(words, "broken")[1]), now)
	case "leave":
		c.rules.leave()
	}
	due := c.rules.advanceAt() <= now
	var actions []string
	for _, one := range c.rules.advance(now) {
		actions = append(actions, fmt.Sprintf("%s %s:%d", one.kind, one.item, one.epoch))
	}
	if slices.Sort(actions); kind == "tick" && actions != nil && !due {
		c.t.Error("the timer would have slept at", now)
	}
	if c.rules.hasLeft() {
		actions = append(actions, "left")
	} else if c.rules.isOver() {
		actions = append(actions, "gave up")
	}
	return strings.Join(actions, ", ")
}

func (c *workerCase) ask(now time.Duration) string {
	if now < c.rules.requestAt() {
		return "later"
	}
	c.request = c.rules.request(workRequest{}, now)
	body, _ := json.Marshal(c.request)
	var fields map[string]json.RawMessage
	check(c.t, json.Unmarshal(body, &fields))
	text := c.request.Incarnation
	for _, name := range []string{"previous", "seen", "released", "failed", "max"} {
		if value, sent := fields[name]; sent {
			text += " " + name + "=" + strings.NewReplacer(`"`, "", "{", "", "}", "").Replace(string(value))
		}
	}
	if c.request.waits {
		text += " wait"
	}
	return text
}

func TestReleasesAreSentInParts(t *testing.T) {
	rules, recalled := newWorkRules("w", time.Second), map[string]int64{}
	for number := range 300 {
		recalled[strconv.Itoa(number)] = 1
	}
	request := rules.request(workRequest{}, 0)
	for _, count := range []string{"256", "44"} {
		rules.answered(request, workAnswer{1, 15000, nil, recalled, nil, "", ""}, 0)
		rules.advance(0)
		request = rules.request(workRequest{}, 0)
		expect(t, len(request.Released), count)
		for name := range request.Released {
			delete(recalled, name)
		}
	}
}

func untilCancelled(ctx context.Context, _ *Item) error {
	<-ctx.Done()
	return ctx.Err()
}

// work starts a worker whose items arrive in a channel.
func (s *scripted) work(ctx context.Context, options WorkOptions) (<-chan *Item, <-chan error) {
	items := make(chan *Item, 10)
	options.Options = s.options
	return items, start(s.t, func(context.Context) error {
		return Work(ctx, "cameras", func(ctx context.Context, item *Item) error {
			items <- item
			return untilCancelled(ctx, item)
		}, options)
	})
}

func (c *call) grantDoor(leaseMillis int) {
	c.answer <- func(response http.ResponseWriter) {
		fmt.Fprintf(response, `{"version": 1, "leaseMillis": %d, "hold": {"door": 7}, "release": {}}`, leaseMillis)
	}
}

func TestAWorkerSendsItsSettingsAndLeavesWithoutWaitingForAnAnswer(t *testing.T) {
	s := newScripted(t)
	ctx, leave := context.WithCancel(patient(t))
	defer leave()
	items, result := s.work(ctx, WorkOptions{ID: "me", Max: 3, Port: 80})
	first := next(t, s.renewals)
	expect(t, first.line, "POST /api/v1/pools/cameras/workers/me?wait=3s&canFallBack=true")
	expect(t, first.body, `{"incarnation":"`+first.sent.Incarnation+`","seen":0,"max":3,"lease":"15000ms","stopTime":"2000ms","port":80}`)
	first.grantDoor(600_000)
	item := next(t, items)
	expect(t, []any{item.Name, item.Epoch, item.Held()}, "[door 7 true]")
	next(t, s.renewals)
	leave()
	removal := next(t, s.others)
	expect(t, []any{removal.line, item.Held()}, "[DELETE /api/v1/pools/cameras/workers/me?incarnation="+first.sent.Incarnation+" false]")
	removal.answer <- func(http.ResponseWriter) {}
	check(t, next(t, result))
}

func TestAnUnchangedAnswerKeepsTheItemsAndTheirData(t *testing.T) {
	s := newScripted(t)
	ctx, leave := context.WithCancel(patient(t))
	defer leave()
	items, result := s.work(ctx, WorkOptions{ID: "me"})
	answer := func(query, fields string) {
		request := next(t, s.renewals)
		expect(t, request.line, "POST /api/v1/pools/cameras/workers/me?wait=3s&canFallBack=true"+query)
		request.answer <- func(response http.ResponseWriter) {
			fmt.Fprintf(response, `{"version": 1, "leaseMillis": 600000, %s}`, fields)
		}
	}
	data := strings.Repeat("x", 2<<20)
	answer("", `"digest": "d1", "hold": {"door": 7}, "release": {}, "data": {"door": "`+data+`"}`)
	item := next(t, items)
	answer("&known=d1", `"digest": "d1", "unchanged": true`)
	answer("&known=d1", `"digest": "d2", "hold": {"door": 7}, "release": {}`)
	answer("&known=d2", `"digest": "d2", "unchanged": true`)
	expect(t, []any{item.Data == data, item.Held()}, "[true true]")
	leave()
	next(t, s.others).answer <- func(http.ResponseWriter) {}
	check(t, next(t, result))
}

func TestAListHasNamesAndItemsWithData(t *testing.T) {
	body := itemsBody("add", []string{"gate"}, map[string]string{"yard": "", "door": "a&b"})
	expect(t, string(body), `{"add":["gate",{"data":"a&b","name":"door"},"yard"]}`)
}

func TestAnItemsContextEndsWithTheLeaseWhileTheDaemonIsSilent(t *testing.T) {
	s := newScripted(t)
	items, _ := s.work(patient(t), WorkOptions{})
	var asked time.Duration
	for len(items) == 0 { // on a slow machine, the lease has ended before the answer arrives
		select {
		case request := <-s.renewals:
			asked = leaseClock()
			request.grantDoor(500)
		case <-time.After(time.Millisecond):
		}
	}
	item := next(t, items)
	expectBy(t, asked+500*time.Millisecond, "the end of the context", func() bool { return item.ctx.Err() != nil })
	for !strings.Contains(next(t, s.renewals).body, `"previous"`) {
	}
}

func TestAnItemsLeaseCountsFromBeforeTheRequest(t *testing.T) {
	s := newScripted(t)
	items, _ := s.work(patient(t), WorkOptions{})
	request := next(t, s.renewals)
	latest := leaseClock() + 10*time.Minute
	request.grantDoor(600_000)
	expect(t, max(0, next(t, items).leaseEnd()-latest), "0s")
}

func TestASuspensionIsNoticedEarlyInTheStopTime(t *testing.T) {
	expect(t, maxWorkerSleep <= defaultStopTime/4, "true")
}

func TestAWorkerRejoinsWithoutPreviousWhileACallHangs(t *testing.T) {
	s := newScripted(t)
	started, hang := make(chan struct{}), make(chan struct{})
	defer close(hang)
	start(t, func(ctx context.Context) error {
		return Work(ctx, "cameras", func(context.Context, *Item) error {
			close(started)
			<-hang
			return nil
		}, WorkOptions{Options: s.options, StopTime: time.Millisecond})
	})
	first := next(t, s.renewals)
	first.grantDoor(600_000)
	next(t, started)
	next(t, s.renewals).refuse(410, "worker-ended")
	again := next(t, s.renewals)
	expect(t, again.body, `{"incarnation":"`+first.sent.Incarnation+`-1","seen":0,"lease":"15000ms","stopTime":"1ms"}`)
}

func TestHeldReadsTheClockItselfAndStaysFalse(t *testing.T) {
	leaseEnd := never
	item := newItem(patient(t), "door", "", 1, func() time.Duration { return leaseEnd })
	expect(t, item.Held(), "true")
	leaseEnd = leaseClock()
	expect(t, item.Held(), "false")
	leaseEnd = never
	expect(t, []any{item.Held(), item.Wait(time.Hour), item.ctx.Err()}, "[false false context canceled]")
}

func TestRefusalsOfAWorker(t *testing.T) {
	for status, want := range map[int]string{401: "no token was sent", 403: "detail of other", 404: "detail of other"} {
		s := newScripted(t)
		_, result := s.work(patient(t), WorkOptions{})
		next(t, s.renewals).refuse(status, "other")
		expectError(t, next(t, result), want)
	}
	for status, kind := range map[int]string{404: "unknown-pool", 409: "worker-id-taken", 422: "invalid"} {
		s := newScripted(t)
		items, result := s.work(patient(t), WorkOptions{})
		next(t, s.renewals).grantDoor(600_000)
		item := next(t, items)
		next(t, s.renewals).refuse(403, "forbidden")
		last := next(t, s.renewals)
		expect(t, item.Held(), "true")
		last.refuse(status, kind)
		expectError(t, next(t, result), "detail of "+kind)
		expect(t, item.Held(), "false")
	}
}

func TestWorkLogsTheErrorThatItReturns(t *testing.T) {
	logs := captureLog(t)
	options := WorkOptions{Options: answering(t, 404, `{"type": "/problems/unknown-pool", "detail": "no such pool"}`)}
	expectError(t, Work(patient(t), "cameras", untilCancelled, options), "no such pool")
	expectError(t, Work(patient(t), "cameras", untilCancelled, WorkOptions{Max: -1}), "can't be negative")
	expectError(t, Work(patient(t), "cameras", untilCancelled, WorkOptions{Options: answering(t, 200, "{}")}), "isn't ring-daemon")
	expect(t, []int{logs.count("no such pool"), logs.count("can't be negative")}, "[1 1]")
}

func TestAWorkerThatKeepsTryingWaitsForItsPool(t *testing.T) {
	s, logs := newScripted(t), captureLog(t)
	items, result := s.work(patient(t), WorkOptions{KeepTrying: true})
	next(t, s.renewals).refuse(404, "unknown-pool")
	next(t, s.renewals).refuse(404, "unknown-pool")
	first := next(t, s.renewals)
	expect(t, []any{logs.count("detail of unknown-pool"), strings.Contains(first.body, "previous")}, "[1 false]")
	first.grantDoor(600_000)
	item := next(t, items)
	next(t, s.renewals).refuse(404, "unknown-pool")
	again := next(t, s.renewals)
	expect(t, []any{item.Held(), logs.count("detail of unknown-pool"), again.sent.Incarnation == first.sent.Incarnation}, "[false 2 false]")
	again.refuse(400, "invalid")
	expectError(t, next(t, result), "detail of invalid")
}

func TestItemsCreateThePoolOnlyOnce(t *testing.T) {
	s := newScripted(t)
	s.work(patient(t), WorkOptions{Items: []string{"door"}, KeepTrying: true})
	next(t, s.others).refuse(503, "busy")
	creation := next(t, s.others)
	expect(t, []any{creation.line, creation.body, len(s.renewals)}, `[POST /api/v1/pools/cameras {"items":["door"]} 0]`)
	creation.reply(200, "{}")
	next(t, s.renewals).refuse(404, "unknown-pool")
	next(t, s.renewals)
	expect(t, len(s.others), "0")
	refused := WorkOptions{Options: answering(t, 405, ""), Items: []string{"door"}}
	expectError(t, Work(patient(t), "cameras", untilCancelled, refused), "can't create the pool", "405")
}

func TestChangesOfTheItems(t *testing.T) {
	s := newScripted(t)
	for want, change := range map[string]func(context.Context) error{
		`PUT /api/v1/pools/p {"items":[]}`:       func(ctx context.Context) error { return SetItems(ctx, "p", nil, s.options) },
		`PATCH /api/v1/pools/p {"add":["a"]}`:    func(ctx context.Context) error { return AddItems(ctx, "p", []string{"a"}, s.options) },
		`PATCH /api/v1/pools/p {"remove":["a"]}`: func(ctx context.Context) error { return RemoveItems(ctx, "p", []string{"a"}, s.options) },
	} {
		result, request := start(t, change), next(t, s.others)
		expect(t, request.line+" "+request.body, want)
		request.reply(200, "{}")
		check(t, next(t, result))
	}
	expectError(t, SetItems(patient(t), "p", nil, answering(t, 403, "")), "an operator's token")
}

func TestAFakePoolGrantsAndRevokes(t *testing.T) {
	pool := NewFakePool(untilCancelled)
	first, other := pool.Grant("door"), pool.Grant("yard")
	expectError(t, pool.Wait(impatient(t), "door"), "still runs")
	check(t, pool.Revoke(patient(t), "door"))
	expectError(t, pool.Revoke(patient(t), "door"), "isn't granted")
	expect(t, []bool{first.Held(), other.Held(), pool.Grant("door").Epoch > first.Epoch}, "[false true true]")
	check(t, pool.Close())
	expect(t, other.Held(), "false")
}

func TestAFakePoolReturnsErrorsAndPanics(t *testing.T) {
	pool := NewFakePool(func(_ context.Context, item *Item) error {
		if item.Name == "door" {
			panic("stuck")
		}
		return errors.New("broken")
	})
	pool.Grant("door")
	pool.Grant("yard")
	expectError(t, pool.Revoke(patient(t), "door"), "panic: stuck", "work_test.go")
	expectError(t, pool.Close(), "broken")
}
