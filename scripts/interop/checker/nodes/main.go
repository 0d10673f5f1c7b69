// What the membership of hashicorp/memberlist costs, and how soon it notices a crash, with many nodes in one process:
//
//	nodes COUNT [SECONDS UNTIL THEY ARE AT REST]
//
// Measures and prints the same as io.ringdaemon.gossip.bench.EngineBench. Must run in a network namespace of its own.
package main

import (
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"sort"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	crashes     = 3
	restSeconds = 8
	lossSeconds = 15
)

type node struct {
	list   *memberlist.Memberlist
	mutex  sync.Mutex
	dead   map[string]bool
	deaths int
}

func (n *node) NotifyJoin(*memberlist.Node)   {}
func (n *node) NotifyUpdate(*memberlist.Node) {}
func (n *node) NotifyLeave(other *memberlist.Node) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.dead[other.Name] = true
	n.deaths++
}

func (n *node) sees(name string) bool {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	return n.dead[name]
}

var (
	nodes   []*node
	started int
)

func main() {
	count, err := strconv.Atoi(os.Args[1])
	check(err)
	settle := 2
	if len(os.Args) > 2 {
		settle, err = strconv.Atoi(os.Args[2])
		check(err)
	}
	began := time.Now()
	for i := 0; i < count; i++ {
		add()
	}
	await(allSeeAll)
	start := time.Since(began)
	time.Sleep(time.Duration(settle) * time.Second)
	bytes, cpu := loopbackBytes(), processor()
	time.Sleep(restSeconds * time.Second)
	bytes, cpu = loopbackBytes()-bytes, processor()-cpu
	var times []time.Duration
	for i := 0; i < crashes; i++ {
		times = append(times, crash())
		add()
		await(allSeeAll)
	}
	sort.Slice(times, func(a, b int) bool { return times[a] < times[b] })
	fmt.Printf("%-15s %6d %10d %10d %10d %12d %12d %10.2f\n", "Go memberlist", count, start.Milliseconds(),
		times[crashes/2].Milliseconds(), times[crashes-1].Milliseconds(), deathsWithLoss(),
		bytes/restSeconds/int64(count), cpu.Seconds()*100/restSeconds/float64(count))
}

func add() {
	one := &node{dead: map[string]bool{}}
	cfg := memberlist.DefaultLANConfig()
	cfg.Name, cfg.BindAddr, cfg.BindPort, cfg.AdvertisePort = fmt.Sprintf("n-%d", started), "127.0.0.1", 0, 0
	cfg.LogOutput, cfg.Events = io.Discard, one
	started++
	list, err := memberlist.Create(cfg)
	check(err)
	one.list = list
	if len(nodes) > 0 {
		_, err = list.Join([]string{fmt.Sprintf("127.0.0.1:%d", nodes[0].list.LocalNode().Port)})
		check(err)
	}
	nodes = append(nodes, one)
}

func allSeeAll() bool {
	for _, one := range nodes {
		if one.list.NumMembers() != len(nodes) {
			return false
		}
	}
	return true
}

// Stops a node without a goodbye. Returns when all others know that it is dead.
func crash() time.Duration {
	victim := nodes[len(nodes)-1]
	nodes = nodes[:len(nodes)-1]
	name := victim.list.LocalNode().Name
	began := time.Now()
	check(victim.list.Shutdown())
	await(func() bool {
		for _, one := range nodes {
			if !one.sees(name) {
				return false
			}
		}
		return true
	})
	return time.Since(began)
}

// How often a node takes another one for dead while a tenth of all packets is lost.
func deathsWithLoss() int {
	before := deaths()
	nft("add table inet loss; add chain inet loss in { type filter hook input priority 0; };" +
		" add rule inet loss in numgen random mod 100 < 10 drop")
	time.Sleep(lossSeconds * time.Second)
	nft("delete table inet loss")
	return deaths() - before
}

func deaths() int {
	sum := 0
	for _, one := range nodes {
		one.mutex.Lock()
		sum += one.deaths
		one.mutex.Unlock()
	}
	return sum
}

func nft(command string) {
	check(exec.Command("nft", command).Run())
}

func await(condition func() bool) {
	for began := time.Now(); !condition(); time.Sleep(5 * time.Millisecond) {
		if time.Since(began) > 3*time.Minute {
			log.Fatal("not within three minutes")
		}
	}
}

func loopbackBytes() int64 {
	text, err := os.ReadFile("/proc/self/net/dev")
	check(err)
	for _, line := range strings.Split(string(text), "\n") {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == "lo:" {
			bytes, err := strconv.ParseInt(fields[1], 10, 64)
			check(err)
			return bytes
		}
	}
	return 0
}

func processor() time.Duration {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
