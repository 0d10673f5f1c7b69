// What the membership of hashicorp/memberlist costs, and how soon it notices failures, with many nodes in one process:
//
//	nodes COUNT SECONDS-UNTIL-REST SECONDS-OF-REST
//
// Measures and prints the same as io.ringdaemon.gossip.bench.EngineBench. Must run in a network namespace of its own.
package main

import (
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/memberlist"
)

const lossSeconds = 15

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
	count, settle, rest := argument(1), argument(2), argument(3)
	began := time.Now()
	for i := 0; i < count; i++ {
		add()
	}
	await(allSeeAll)
	start := time.Since(began)
	fmt.Println("started after", start.Milliseconds(), "ms")
	time.Sleep(time.Duration(settle) * time.Second)
	bytes, cpu := loopbackBytes(), processor()
	time.Sleep(time.Duration(rest) * time.Second)
	bytes, cpu = loopbackBytes()-bytes, processor()-cpu
	crash, silence := fail(false), fail(true)
	fmt.Printf("%-15s %6d %10d %10d %10d %12d %12d %10.2f\n", "Go memberlist", count, start.Milliseconds(),
		crash.Milliseconds(), silence.Milliseconds(), deathsWithLoss(),
		bytes/int64(rest*count), cpu.Seconds()*100/float64(rest*count))
}

func argument(index int) int {
	value, err := strconv.Atoi(os.Args[index])
	check(err)
	return value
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

// Stops a node without a goodbye, and replaces it. Returns how long it took until all others knew that it is dead.
// If it fails silently, its port first disappears, like that of a host without power.
func fail(silently bool) time.Duration {
	middle := len(nodes) / 2
	victim := nodes[middle]
	nodes = append(nodes[:middle], nodes[middle+1:]...)
	if silently {
		nft(fmt.Sprintf("add table inet silence; add chain inet silence in { type filter hook input priority 0; };"+
			" add rule inet silence in th dport %[1]d drop; add rule inet silence in th sport %[1]d drop", victim.list.LocalNode().Port))
	}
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
	took := time.Since(began)
	add()
	await(allSeeAll)
	return took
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
