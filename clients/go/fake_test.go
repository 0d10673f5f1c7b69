package ringdaemon

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// cache is a process that stores keys by the rules of the hand-over.
type cache struct {
	me    *Registration
	keys  sync.Map
	peers *sync.Map // the caches that run, by ID
}

func (c *cache) handOver(_ context.Context, change *Handover) (err error) {
	for _, peer := range change.Peers {
		other, runs := c.peers.Load(peer.ID)
		if !runs {
			return fmt.Errorf("%s doesn't answer", peer.ID)
		}
		other.(*cache).keys.Range(func(key, _ any) bool {
			if change.Gained.Contains(change.Ring.Token(key.(string))) {
				c.keys.Store(key, true)
			}
			return true
		})
	}
	c.keys.Range(func(key, _ any) bool {
		if holders := change.Holders(key.(string)); change.Lost(key.(string)) && len(holders) > 0 {
			if err = c.write(key.(string), holders); err == nil && change.Lost(key.(string)) {
				c.keys.Delete(key)
			}
		}
		return err == nil
	})
	return err
}

func (c *cache) write(key string, holders []Instance) error {
	for _, holder := range holders {
		other, runs := c.peers.Load(holder.ID)
		if !runs || !other.(*cache).me.Holds(key) {
			return fmt.Errorf("%s doesn't take %s", holder.ID, key)
		}
		other.(*cache).keys.Store(key, true)
	}
	return nil
}

func TestARollingDeployLosesNoKey(t *testing.T) {
	for _, deploy := range []struct {
		processes, hosts, replicas int
		kill                       bool
	}{{6, 3, 2, false}, {6, 3, 2, true}, {2, 2, 2, true}, {3, 3, 1, false}} {
		t.Run(fmt.Sprintf("%+v", deploy), func(t *testing.T) {
			fake, peers, caches := NewFakeRing(FakeOptions{}), &sync.Map{}, make([]*cache, deploy.processes)
			run := func(i int) {
				me, err := fake.RegisterOn(patient(t), fmt.Sprint("host-", i%deploy.hosts), RegisterOptions{ID: fmt.Sprint(i), Replicas: deploy.replicas})
				check(t, err)
				caches[i] = &cache{me: leaveAtEnd(t, me), peers: peers}
				peers.Store(me.ID(), caches[i])
				me.Client().OnHandover(caches[i].handOver)
				check(t, me.Ready(patient(t)))
			}
			for i := range caches {
				run(i)
			}
			for key := range 1000 {
				check(t, caches[0].write(fmt.Sprint(key), caches[0].me.Holders(fmt.Sprint(key))))
			}

			for i, old := range caches {
				if deploy.kill {
					fake.Fail(old.me.ID())
				} else {
					check(t, old.me.Leave(patient(t)))
				}
				peers.Delete(old.me.ID())
				run(i)
			}

			check(t, fake.Settle(patient(t)))
			for key := range 1000 {
				holders := caches[0].me.Holders(fmt.Sprint(key))
				if len(holders) != deploy.replicas || len(holders) > 1 && holders[0].Zone == holders[1].Zone {
					t.Fatalf("%d has the holders %s", key, ids(holders))
				}
				for _, one := range caches {
					if _, has := one.keys.Load(fmt.Sprint(key)); !has && one.me.Holds(fmt.Sprint(key)) {
						t.Fatalf("%s lacks %d", one.me.ID(), key)
					}
				}
			}
		})
	}
}

func TestTheFakePlacesKeysAsTheVectorsSay(t *testing.T) {
	fake := NewFakeRing(FakeOptions{Name: "cache", Replicas: 2})
	for _, one := range [][]string{{"a1", "x", ""}, {"a2", "x", ""}, {"b1", "y", "JOINING"}, {"b2", "y", ""}, {"c1", "z", "LEAVING"}, {"c2", "z", ""}} {
		fake.Add(FakeInstance{ID: one[0], Host: one[1], State: one[2]})
	}
	ring := fake.Client(patient(t)).Ring()
	expect(t, []any{ids(ring.Holders("hello")), len(ring.Ranges("a1")), len(ring.Ranges("b1"))}, "[c2,b2 301 312]")
}

func TestTheFakeGivesATokenToTheSmallerIDUnlessThatIsLeaving(t *testing.T) {
	// Find two instances that claim the same token.
	claims, first, second, token := map[uint32]string{}, "", "", uint32(0)
	for i := 1000; first == ""; i++ {
		for _, one := range derivedTokens("test", fmt.Sprint(i), 1) {
			if claims[one] != "" {
				first, second, token = claims[one], fmt.Sprint(i), one
			}
			claims[one] = fmt.Sprint(i)
		}
	}
	fake := NewFakeRing(FakeOptions{})
	client := fake.Client(patient(t))
	fake.Add(FakeInstance{ID: second})
	for state, want := range map[string]string{"JOINING": "[true false]", "LEAVING": "[false true]"} {
		fake.Add(FakeInstance{ID: first, State: state})
		instances := client.Ring().Instances
		expect(t, []bool{slices.Contains(instances[0].Tokens, token), slices.Contains(instances[1].Tokens, token)}, want)
	}
}

func TestTheFakeTakesTheWidestSpreadAndKeepsWhatWasRegistered(t *testing.T) {
	fake := NewFakeRing(FakeOptions{Replicas: 2, Spread: SpreadAnywhere})
	client := fake.Client(patient(t))
	fake.Add(FakeInstance{ID: "a", Host: "x", Zone: "eu"})
	fake.Add(FakeInstance{ID: "b", Host: "x", Zone: "eu"})
	expect(t, len(client.Holders("key")), "2")

	me := registerFake(t, fake, RegisterOptions{ID: "c", Port: 9000, Weight: 2, Spread: SpreadZones, Labels: map[string]string{"tier": "gold"}})
	ring := client.Ring()
	ring.Labels("c")["tier"] = "changed"
	expect(t, []any{ring.Instances[0].Zone, ring.Instances[2].Zone, ring.Instances[2].Address, len(ring.Instances[2].Tokens)}, "[eu c c:9000 1024]")
	expect(t, []any{ring.Labels("c"), ring.Host("a"), ring.Incarnation("c") == me.Incarnation()}, "[map[tier:gold] x true]")
}

func TestTheFakeRefusesWhatADaemonWould(t *testing.T) {
	fake := NewFakeRing(FakeOptions{})
	host, _ := os.Hostname()
	first, second := registerFake(t, fake, RegisterOptions{}), registerFake(t, fake, RegisterOptions{})
	expect(t, []string{first.ID(), second.ID()}, fmt.Sprintf("[%s-1 %[1]s-2]", host))
	_, err := fake.Register(impatient(t), RegisterOptions{ID: first.ID(), TTL: time.Second})
	expect(t, errors.Is(err, ErrIDTaken), "true")
	_, err = fake.Register(patient(t), RegisterOptions{Weight: 33})
	expectError(t, err, "from 1 to 32, not 33")

	fake.Fail(first.ID())
	expectError(t, first.Problem(), "killed")
	expect(t, registerFake(t, fake, RegisterOptions{}).ID(), first.ID())

	defer func() { expect(t, recover(), `ringdaemon: the fake ring has no instance "typo"`) }()
	fake.Remove("typo")
}

func TestTheFakesAnswerAsADaemonDoes(t *testing.T) {
	text, err := os.ReadFile("../../ring-core/src/test/resources/client/fakes.txt")
	check(t, err)
	for _, line := range strings.Split(string(text), "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || words[0] == "#" {
			continue
		}
		for i, word := range words {
			word, times, _ := strings.Cut(word, "*")
			word, err = url.PathUnescape(word)
			check(t, err)
			words[i] = strings.Repeat(word, max(1, numberIn(times)))
		}
		var ran bool
		guard(func() (err error) {
			ran, err = askFake(t, words[1], words[2:])
			return err
		}, func(err error) {
			if answer := map[bool]string{true: "accepted", false: "skipped"}[ran]; err == nil && answer != words[0] || err != nil && words[0] != "refused" {
				t.Errorf("%s: got %v, %v", line, ran, err)
			}
		})
	}
}

// numberIn returns 0 for any other text.
func numberIn(text string) int {
	number, _ := strconv.Atoi(text)
	return number
}

func askFake(t *testing.T, kind string, values []string) (bool, error) {
	seconds := func(i int) time.Duration { return time.Duration(numberIn(values[i])) * time.Second }
	jobs, pool := NewFakeJobs(), NewFakePool(func(context.Context, *Item) error { return nil })
	value, ring, options := values[0], "test", RegisterOptions{ID: "a"}
	switch kind {
	case "job":
		return jobs.Once(patient(t), value, time.Minute, nothing, OnceOptions{})
	case "period":
		return jobs.Once(patient(t), "report", seconds(0), nothing, OnceOptions{})
	case "turn":
		expect(t, fmt.Sprint(jobs.Once(patient(t), "report", seconds(0), nothing, OnceOptions{})), "true <nil>")
		jobs.Advance(seconds(1))
		return jobs.Once(patient(t), "report", seconds(2), nothing, OnceOptions{})
	case "due":
		var ran bool
		var err error
		for _, call := range values[1:] {
			var times [2]time.Time
			for i, text := range strings.Split(call, "/") {
				if text != "-" {
					times[i] = nine.Add(time.Duration(numberIn(text)) * time.Second)
				}
			}
			ran, err = jobs.Once(patient(t), "report", seconds(0), nothing, OnceOptions{Due: times[0], Next: times[1]})
		}
		return ran, err
	case "millis":
		return jobs.Once(patient(t), "report", time.Minute, nothing, OnceOptions{Due: time.UnixMilli(int64(numberIn(value)))})
	case "item":
		return pool.Grant(value) != nil, nil
	case "data":
		return pool.GrantWithData("door", value) != nil, nil
	case "ring":
		ring = value
	case "id":
		options.ID = value
	case "zone":
		options.Zone = value
	case "label":
		options.Labels = map[string]string{value: values[1]}
	case "weight":
		options.Weight = numberIn(value)
	case "replicas":
		options.Replicas = numberIn(value)
	case "port":
		options.Port = numberIn(value)
	case "address":
		options.Address = value
	case "ttl":
		options.TTL = seconds(0)
	default:
		t.Fatal("unknown kind ", kind)
	}
	me, err := NewFakeRing(FakeOptions{Name: ring}).Register(patient(t), options)
	if err != nil {
		return false, err
	}
	return true, me.Leave(patient(t))
}

func TestAFakeRingRefusesACandidateWithTooShortALease(t *testing.T) {
	me, err := NewFakeRing(FakeOptions{}).Register(patient(t), RegisterOptions{ID: "a"})
	check(t, err)
	candidate, err := leaveAtEnd(t, me).Lead(nil, LeadOptions{Lease: time.Second})
	check(t, err)
	eventually(t, "it has ended", candidate.hasEnded)
	expectError(t, candidate.Problem(), "invalid Lease", "5s to 10m")
}

func TestEachFakeSaysThatItIsOne(t *testing.T) {
	logs := captureLog(t)
	NewFakeRing(FakeOptions{})
	NewFakeElection(nil)
	NewFakePool(nil)
	NewFakeJobs()
	expect(t, []int{logs.count("is a fake"), logs.count("each instance of this program leads")}, "[4 2]")
}
