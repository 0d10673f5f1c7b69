// Measures locks: acquisitions, hand-overs, and the memory of 10,000 clients that wait for a change.
//
//	bench-locks NAME:PORT:PID,PID,PID...
//
// Each argument is a cluster whose servers listen on loopback, from PORT on. Clients spread over the servers, and speak etcd's API to
// the cluster named etcd, and Consul's to all others. The clusters take turns, so that whatever disturbs the machine disturbs all of
// them. Rates are compared with those of the first. A cluster whose name ends with /default is also measured once it is warm.
package main

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	clients  = 16
	warmUps  = 2
	rounds   = 5
	duration = 4 * time.Second
	handOver = 50 // in each round
	waiting  = 10_000
	manyKeys = 5_000
	warm     = 50_000 // pairs of an acquisition and its release, after which Java has optimized their code
)

// server is an API for locks. Clients name a server by its place in the cluster.
type server interface {
	session(at int) string
	acquire(at int, key, session string) bool
	release(at int, key, session string)
	// watch waits until the server knows that the key is held. The result waits for the next change.
	watch(at int, key, session string) func()
}

// cluster is the servers of one program, and what was measured of them.
type cluster struct {
	name     string
	port     int
	pids     []string
	api      server
	sessions []string // of each client
	keys     int      // that the clients take turns with
	pairs    int      // so far

	rates, cpu                []float64 // of each round: acquisitions a second, and milliseconds for each
	compiling                 []float64 // of each round: the share of Java's compilers in that time
	alone, crowded, handOvers []float64 // milliseconds, of all rounds
}

var client = &http.Client{Timeout: time.Minute, Transport: &http.Transport{MaxIdleConnsPerHost: 100}}

func connect(argument string) *cluster {
	parts := strings.Split(argument, ":")
	c := &cluster{name: parts[0], port: number(parts[1]), pids: strings.Split(parts[2], ","), keys: clients}
	c.api = consul{c}
	if c.name == "etcd" {
		c.api = etcd{c}
	}
	for i := range clients {
		c.sessions = append(c.sessions, c.api.session(i))
	}
	return c
}

func (c *cluster) send(at int, method, path, body string) *http.Response {
	request, err := http.NewRequest(method, fmt.Sprint("http://127.0.0.1:", c.port+at%len(c.pids), path), strings.NewReader(body))
	check(err)
	answer, err := client.Do(request)
	check(err)
	return answer
}

func (c *cluster) call(at int, method, path, body string) (string, http.Header) {
	answer := c.send(at, method, path, body)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	check(err)
	if answer.StatusCode != 200 && answer.StatusCode != 404 {
		check(fmt.Errorf("%s: %s %s: %d %s", c.name, method, path, answer.StatusCode, text))
	}
	return string(text), answer.Header
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func number(text string) int {
	n, err := strconv.Atoi(text)
	check(err)
	return n
}

func percentile(values []float64, percent int) float64 {
	return slices.Sorted(slices.Values(values))[len(values)*percent/100]
}

func millis(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// Each client acquires and releases keys of its own, one after the other.
func (c *cluster) acquisitions(active int, duration time.Duration) []float64 {
	var all []float64
	var lock sync.Mutex
	var done sync.WaitGroup
	for i := range active {
		done.Add(1)
		go func() {
			defer done.Done()
			id := c.sessions[i]
			var own []float64
			for began := time.Now(); time.Since(began) < duration; {
				key := keyName(i + len(own)%(c.keys/clients)*clients)
				start := time.Now()
				at := i + len(own) // otherwise a single client's times depend on whether its server leads
				if !c.api.acquire(at, key, id) {
					check(fmt.Errorf("%s: %s was not acquired", c.name, key))
				}
				own = append(own, millis(time.Since(start)))
				c.api.release(at, key, id)
			}
			lock.Lock()
			all = append(all, own...)
			lock.Unlock()
		}()
	}
	done.Wait()
	c.pairs += len(all)
	return all
}

func keyName(number int) string { return fmt.Sprint("bench/", number) }

// Uses each key once. In etcd a key exists only while it is held.
func (c *cluster) grow(keys int) {
	var done sync.WaitGroup
	for i, id := range c.sessions {
		done.Add(1)
		go func() {
			defer done.Done()
			for number := i; number < keys; number += clients {
				c.api.acquire(i, keyName(number), id)
				c.api.release(i, keyName(number), id)
			}
		}()
	}
	done.Wait()
	c.pairs += keys
}

// From the release by one client until another, which waits for that at another server, has the lock.
func handOvers(api server, ids []string) []float64 {
	const key = "bench/leader"
	api.acquire(0, key, ids[0])
	var times []float64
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
		times = append(times, millis((<-acquired).Sub(start)))
	}
	api.release(handOver%2, key, ids[handOver%2])
	return times
}

// The processor time of all servers in milliseconds, from those files in their folders of /proc that contain a text.
func (c *cluster) used(pattern, text string) float64 {
	ticks := 0
	for _, pid := range c.pids {
		files, err := filepath.Glob("/proc/" + pid + "/" + pattern)
		check(err)
		for _, file := range files {
			stat, _ := os.ReadFile(file) // a thread may just have ended
			if name, rest, found := strings.Cut(string(stat), ") "); found && strings.Contains(name, text) {
				fields := strings.Fields(rest)
				ticks += number(fields[11]) + number(fields[12])
			}
		}
	}
	return float64(ticks) * 10
}

func (c *cluster) usedInAllAndByCompilers() (float64, float64) {
	return c.used("stat", ""), c.used("task/*/stat", "Compiler")
}

func (c *cluster) measureRate() []float64 {
	all, compilers := c.usedInAllAndByCompilers()
	start := time.Now()
	times := c.acquisitions(clients, duration)
	c.rates = append(c.rates, float64(len(times))/time.Since(start).Seconds())
	allAfter, compilersAfter := c.usedInAllAndByCompilers()
	c.cpu = append(c.cpu, (allAfter-all)/float64(len(times)))
	c.compiling = append(c.compiling, (compilersAfter-compilers)/(allAfter-all))
	return times
}

func (c *cluster) round() {
	c.crowded = append(c.crowded, c.measureRate()...)
	c.alone = append(c.alone, c.acquisitions(1, time.Second)...)
	c.handOvers = append(c.handOvers, handOvers(c.api, c.sessions)...)
}

// Kilobytes, of the first server.
func (c *cluster) resident() int {
	status, err := os.ReadFile("/proc/" + c.pids[0] + "/status")
	check(err)
	kilobytes := 0
	for _, line := range strings.Split(string(status), "\n") {
		fmt.Sscanf(line, "VmRSS: %d", &kilobytes)
	}
	return kilobytes
}

// Memory once it has stopped growing.
func (c *cluster) settled() int {
	last := c.resident()
	for i := 0; i < 8; i++ {
		time.Sleep(time.Second)
		now := c.resident()
		if now < last+last/100 {
			break
		}
		last = now
	}
	return c.resident()
}

// Until all waiting clients have their answer after a change, and the memory that they take.
func (c *cluster) waiters() string {
	const key = "bench/watched"
	api, id := c.api, c.sessions[0]
	api.acquire(0, key, id)
	changed := api.watch(0, key, id)
	before := c.resident()
	var answered sync.WaitGroup
	for i := 0; i < waiting; i++ {
		answered.Add(1)
		go func() {
			defer answered.Done()
			changed()
		}()
	}
	after := c.settled()
	start := time.Now()
	api.release(0, key, id)
	answered.Wait()
	return fmt.Sprintf("%.1f s; %d MiB", time.Since(start).Seconds(), (after-before)/1024)
}

func main() {
	var all []*cluster
	for _, argument := range os.Args[1:] {
		all = append(all, connect(argument))
	}
	row := func(title string, cell func(*cluster) string) {
		fmt.Printf("%-46s", title)
		for _, c := range all {
			fmt.Printf(" %17s", cell(c))
		}
		fmt.Println()
	}
	spread := func(times []float64) string {
		return fmt.Sprintf("%.1f; %.1f", percentile(times, 50), percentile(times, 99))
	}
	row("", func(c *cluster) string { return c.name })
	fmt.Printf("Acquisitions a second by %d clients, and as many releases\n", clients)
	for i := range warmUps {
		row(fmt.Sprintf("  warming up, %d to %d s", 10*i, 10*i+10), func(c *cluster) string {
			return strconv.Itoa(len(c.acquisitions(clients, 10*time.Second)) / 10)
		})
	}
	rates := func(state string, keys int, round func(*cluster)) {
		row(fmt.Sprintf("%s, %d keys: rate (pairs before)", state, keys), func(c *cluster) string {
			c.keys, c.rates, c.cpu, c.compiling = keys, nil, nil, nil
			return c.name
		})
		for i := range rounds {
			row(fmt.Sprint("  round ", i+1), func(c *cluster) string {
				before := c.pairs
				round(c)
				return fmt.Sprintf("%.0f (%d)", c.rates[i], before)
			})
		}
		row("  median", func(c *cluster) string { return fmt.Sprintf("%.0f", percentile(c.rates, 50)) })
		row("  median of the rounds' ratios to "+all[0].name, func(c *cluster) string {
			var ratios []float64
			for i, rate := range c.rates {
				ratios = append(ratios, rate/all[0].rates[i])
			}
			return fmt.Sprintf("%.2f", percentile(ratios, 50))
		})
		row("  processor time of all servers for each, ms", func(c *cluster) string { return fmt.Sprintf("%.2f", percentile(c.cpu, 50)) })
		row("  of which Java's compilers, %", func(c *cluster) string { return fmt.Sprintf("%.0f", 100*percentile(c.compiling, 50)) })
	}
	onlyRate := func(c *cluster) { c.measureRate() }
	rates("Cold", clients, (*cluster).round)
	for _, c := range all {
		c.grow(manyKeys)
	}
	rates("Cold", manyKeys, onlyRate)
	fmt.Println("Cold, in milliseconds: median; p99")
	row("  an acquisition, 1 client", func(c *cluster) string { return spread(c.alone) })
	row(fmt.Sprintf("  an acquisition, %d clients", clients), func(c *cluster) string { return spread(c.crowded) })
	row("  from a release until the next client has it", func(c *cluster) string { return spread(c.handOvers) })
	row(fmt.Sprintf("%d waiting clients: all answered; memory", waiting), (*cluster).waiters)
	all = append(all[:1], slices.DeleteFunc(all[1:], func(c *cluster) bool { return !strings.HasSuffix(c.name, "/default") })...)
	for _, c := range all[1:] {
		for c.pairs < warm {
			c.acquisitions(clients, duration)
		}
	}
	rates("Warm", manyKeys, onlyRate)
	rates("Warm", clients, onlyRate)
}
