// The program of client/once.txt in Go.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"ring-daemon.local/ringdaemon"
)

func run(ctx context.Context) error {
	task := os.Args[2]
	fmt.Println("begun")
	if task == "obeys" || task == "hangs" {
		<-ctx.Done()
		return fmt.Errorf("interrupted: %w", ctx.Err())
	}
	for _, err := os.Stat("finish"); err != nil; _, err = os.Stat("finish") {
		time.Sleep(100 * time.Millisecond)
	}
	if task == "fails" {
		return errors.New("sesame")
	}
	return nil
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	if os.Args[2] == "hangs" {
		signal.Reset(syscall.SIGTERM)
	}
	fmt.Println(ringdaemon.Once(ctx, os.Args[1], time.Hour, run, ringdaemon.OnceOptions{Timeout: 2 * time.Second}))
}
