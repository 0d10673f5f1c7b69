// Without arguments, this is the referee's application in Go, which does the same as app.py.
//
// With the arguments WORK and EPOCH, it is the command of "work", "job" and "lead": one task, until it is stopped.
// A third argument is the time at which its cron line began, and makes it end after a second.
package main

import (
	"context"
	"fmt"
	"log"
	"math/rand"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"ring-daemon.local/ringdaemon"
)

// F_OFD_SETLK of Linux. The lock belongs to the open file, so two tasks of one process meet too.
const setOpenFileLock = 37

var (
	folder  = os.Getenv("REFEREE_FOLDER")
	host    = os.Getenv("REFEREE_HOST")
	journal = must(os.OpenFile(folder+"/journal", os.O_WRONLY|os.O_APPEND, 0))
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func note(event, work string, epoch, asked int64) {
	must(fmt.Fprintln(journal, time.Now().UnixMilli(), event, work, epoch, host, os.Getpid(), asked))
}

func task(work string, held func() bool, epoch, asked int64) error {
	lock := must(os.OpenFile(folder+"/locks/"+work, os.O_WRONLY|os.O_CREATE, 0o666))
	defer lock.Close()
	tryLock := func() bool {
		return syscall.FcntlFlock(lock.Fd(), setOpenFileLock, &syscall.Flock_t{Type: syscall.F_WRLCK}) == nil
	}
	if tryLock() {
		note("begin", work, epoch, asked)
	} else {
		note("meet", work, epoch, asked)
	}
	for held() {
		tryLock()
		note("step", work, epoch, asked)
		time.Sleep(500 * time.Millisecond)
	}
	note("end", work, epoch, asked)
	return nil
}

func forASecond() func() bool {
	end := time.Now().Add(time.Second)
	return func() bool { return time.Now().Before(end) }
}

func runOnce(job string, period time.Duration, hasDueTimes bool) {
	asked := time.Now()
	var options ringdaemon.OnceOptions
	if hasDueTimes {
		options.Due = asked.Truncate(period)
	}
	run := func(ctx context.Context) error {
		return task(job, forASecond(), ringdaemon.OnceEpoch(ctx), asked.UnixMilli())
	}
	if _, err := ringdaemon.Once(context.Background(), job, period, run, options); err != nil {
		log.Print(err)
	}
}

func schedule() {
	runOnce("daily", 24*time.Hour, false)
	for {
		time.Sleep(time.Until(time.Now().Truncate(10 * time.Second).Add(10 * time.Second)))
		if rand.Intn(10) == 0 {
			time.Sleep(9 * time.Second)
		}
		runOnce("report", 10*time.Second, true)
	}
}

func leading(work string) func(context.Context, *ringdaemon.Term) error {
	return func(_ context.Context, term *ringdaemon.Term) error { return task(work, term.Held, term.Epoch, 0) }
}

func application(ctx context.Context) {
	go schedule()
	record := func(_ context.Context, item *ringdaemon.Item) error { return task(item.Name, item.Held, item.Epoch, 0) }
	ended := make(chan error)
	go func() { ended <- ringdaemon.Lead(ctx, "billing", leading("billing"), ringdaemon.LeadOptions{QuickFailover: true}) }()
	go func() {
		ended <- ringdaemon.Work(ctx, "cameras", record, ringdaemon.WorkOptions{QuickFailover: true})
	}()
	me := must(ringdaemon.Register(ctx, "web", ringdaemon.RegisterOptions{ID: host + "-go"}))
	must(0, me.Ready(ctx))
	must(me.Lead(leading("web"), ringdaemon.LeadOptions{QuickFailover: true}))
	for running := 2; running > 0; {
		select {
		case err := <-ended:
			must(0, err)
			running--
		case <-time.After(500 * time.Millisecond):
			if me.IsMine("user-17") {
				note("serve", "user-17", 0, 0)
			}
		}
	}
	must(0, me.Leave(context.Background()))
}

func command(ctx context.Context, work string, numbers []string) error {
	epoch := must(strconv.ParseInt(numbers[0], 10, 64))
	if len(numbers) > 1 {
		return task(work, forASecond(), epoch, must(strconv.ParseInt(numbers[1], 10, 64)))
	}
	if os.Getenv("POOL_ITEM") != "" { // only SIGKILL ends a command of "work"
		return task(work, func() bool { return true }, epoch, 0)
	}
	// Every second other command is too slow to stop, and needs SIGKILL when its lease ends.
	stopping, stop := context.WithCancel(context.Background())
	defer stop()
	context.AfterFunc(ctx, func() { time.AfterFunc(time.Duration(os.Getpid()%2)*8*time.Second, stop) })
	return task(work, func() bool { return stopping.Err() == nil }, epoch, 0)
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	if len(os.Args) == 1 {
		application(ctx)
	} else {
		must(0, command(ctx, os.Args[1], os.Args[2:]))
	}
}
