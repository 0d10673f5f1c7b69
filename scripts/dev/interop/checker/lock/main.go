// Competes for a lock or a semaphore of Consul's API library, and prints a line for each change: "held" and "lost".
//
//	lock lock|semaphore HOST:PORT KEY [TTL]
package main

import (
	"fmt"
	"os"
	"time"

	"github.com/hashicorp/consul/api"
)

var ttl = "10s" // the shortest

type locker interface {
	Lock(stop <-chan struct{}) (<-chan struct{}, error)
	Unlock() error
}

type semaphore struct{ *api.Semaphore }

func (s semaphore) Lock(stop <-chan struct{}) (<-chan struct{}, error) { return s.Acquire(stop) }
func (s semaphore) Unlock() error                                      { return s.Release() }

func contender(client *api.Client, kind, key string) (locker, error) {
	if kind == "semaphore" {
		s, err := client.SemaphoreOpts(&api.SemaphoreOptions{
			Prefix: key, Limit: 2, SessionTTL: ttl, MonitorRetries: 30, MonitorRetryTime: time.Second})
		return semaphore{s}, err
	}
	return client.LockOpts(&api.LockOptions{
		Key: key, SessionTTL: ttl, LockDelay: time.Second, MonitorRetries: 30, MonitorRetryTime: time.Second})
}

func main() {
	if len(os.Args) > 4 {
		ttl = os.Args[4]
	}
	client, err := api.NewClient(&api.Config{Address: os.Args[2]})
	for err == nil {
		var own locker
		if own, err = contender(client, os.Args[1], os.Args[3]); err != nil {
			break
		}
		lost, failure := own.Lock(nil)
		if failure != nil {
			fmt.Fprintln(os.Stderr, failure)
			time.Sleep(100 * time.Millisecond)
			continue
		}
		fmt.Println("held")
		<-lost
		fmt.Println("lost")
		own.Unlock() // also ends the session; fails if that has ended
	}
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}
