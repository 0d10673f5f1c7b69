// Measures locks: acquisitions, hand-overs, and the memory of 10,000 clients that wait for a change.
//
//	bench-locks consul|etcd PID HOST:PORT...
//
// Clients speak Consul's HTTP API or etcd's, and spread over the addresses. PID is the process at the first one, whose memory is
// measured.
package main

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"sort"
	"strings"
	"sync"
	"time"
)

const (
	clients  = 16
	warmUps  = 3
	duration = 8 * time.Second
	handOver = 200
	waiting  = 10_000
)

// server is an API for locks. Clients name a server by its place among the addresses.
type server interface {
	session(at int) string
	acquire(at int, key, session string) bool
	release(at int, key, session string)
	// watch waits until the server knows that the key is held. The result waits for the next change.
	watch(at int, key, session string) func()
}

var (
	servers = os.Args[3:]
	client  = &http.Client{Timeout: time.Minute, Transport: &http.Transport{MaxIdleConnsPerHost: 100}}
)

func send(at int, method, path, body string) *http.Response {
	request, err := http.NewRequest(method, "http://"+servers[at%len(servers)]+path, strings.NewReader(body))
	check(err)
	answer, err := client.Do(request)
	check(err)
	return answer
}

func call(at int, method, path, body string) (string, http.Header) {
	answer := send(at, method, path, body)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	check(err)
	if answer.StatusCode != 200 && answer.StatusCode != 404 {
		check(fmt.Errorf("%s %s: %d %s", method, path, answer.StatusCode, text))
	}
	return string(text), answer.Header
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func report(what string, times []time.Duration) {
	sort.Slice(times, func(i, j int) bool { return times[i] < times[j] })
	fmt.Printf("  %s: median %.1f ms, p99 %.1f ms\n", what, millis(times[len(times)/2]), millis(times[len(times)*99/100]))
}

func millis(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// Each client acquires and releases a key of its own.
func acquisitions(api server, clients int, duration time.Duration) []time.Duration {
	var all []time.Duration
	var lock sync.Mutex
	var done sync.WaitGroup
	for i := 0; i < clients; i++ {
		done.Add(1)
		go func() {
			defer done.Done()
			id, key := api.session(i), fmt.Sprint("bench/", i)
			var own []time.Duration
			for began := time.Now(); time.Since(began) < duration; {
				start := time.Now()
				at := i + len(own) // otherwise a single client's times depend on whether its server leads
				if !api.acquire(at, key, id) {
					check(fmt.Errorf("%s was not acquired", key))
				}
				own = append(own, time.Since(start))
				api.release(at, key, id)
			}
			lock.Lock()
			all = append(all, own...)
			lock.Unlock()
		}()
	}
	done.Wait()
	return all
}

// From the release by one client until another, which waits for that at another server, has the lock.
func handOvers(api server) {
	ids := []string{api.session(0), api.session(1)}
	const key = "bench/leader"
	api.acquire(0, key, ids[0])
	var times []time.Duration
	for i := 0; i < handOver; i++ {
		holder, next := i%2, (i+1)%2
		changed := api.watch(next, key, ids[holder])
		acquired := make(chan time.Time)
		go func() {
			changed()
			for !api.acquire(next, key, ids[next]) {
			}
			acquired <- time.Now()
		}()
		time.Sleep(5 * time.Millisecond) // so that it waits
		start := time.Now()
		api.release(holder, key, ids[holder])
		times = append(times, (<-acquired).Sub(start))
	}
	report("from a release until the next client has the lock", times)
	api.release(handOver%2, key, ids[handOver%2])
}

func resident() int {
	status, err := os.ReadFile("/proc/" + os.Args[2] + "/status")
	check(err)
	kilobytes := 0
	for _, line := range strings.Split(string(status), "\n") {
		fmt.Sscanf(line, "VmRSS: %d", &kilobytes)
	}
	return kilobytes
}

// Memory once it has stopped growing.
func settled() int {
	last := resident()
	for i := 0; i < 8; i++ {
		time.Sleep(time.Second)
		now := resident()
		if now < last+last/100 {
			break
		}
		last = now
	}
	return resident()
}

func memory(api server) {
	const key = "bench/watched"
	id := api.session(0)
	api.acquire(0, key, id)
	changed := api.watch(0, key, id)
	before := resident()
	var answered sync.WaitGroup
	for i := 0; i < waiting; i++ {
		answered.Add(1)
		go func() {
			defer answered.Done()
			changed()
		}()
	}
	after := settled()
	start := time.Now()
	api.release(0, key, id)
	answered.Wait()
	fmt.Printf("  %d waiting clients: %d MiB more, all answered %.0f ms after a change\n",
		waiting, (after-before)/1024, millis(time.Since(start)))
}

func main() {
	var api server = consul{}
	if os.Args[1] == "etcd" {
		api = etcd{}
	}
	fmt.Printf("  %d clients, acquisitions a second in each 10 s after the start:", clients)
	for i := 0; i < warmUps; i++ {
		fmt.Printf(" %d", len(acquisitions(api, clients, 10*time.Second))/10)
	}
	fmt.Println()
	report("acquisition, 1 client", acquisitions(api, 1, duration/2))
	all := acquisitions(api, clients, duration)
	fmt.Printf("  %d clients: %.0f acquisitions and as many releases a second\n", clients, float64(len(all))/duration.Seconds())
	report(fmt.Sprintf("acquisition, %d clients", clients), all)
	handOvers(api)
	memory(api)
}
