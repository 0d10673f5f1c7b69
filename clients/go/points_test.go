package ringdaemon

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand"
	"slices"
	"testing"
)

// unconnected returns a client that gets its events from the test.
func unconnected() *Client {
	return newClient(context.Background(), "r", daemonsInstance{}, nil)
}

func randomInstance(random *rand.Rand, id string, tokens int) Instance {
	one := Instance{ID: id, State: "ACTIVE", Status: "healthy", Tokens: []uint32{}}
	for range tokens {
		one.Tokens = append(one.Tokens, random.Uint32())
	}
	slices.Sort(one.Tokens)
	return one
}

func encoded(instances []Instance, removed ...string) []byte {
	data, _ := json.Marshal(map[string]any{"keyHash": "fnv1a", "replicationFactor": 3, "instances": instances, "removed": removed})
	return data
}

func TestMergedTokensAreThoseOfASortedRing(t *testing.T) {
	random, client := rand.New(rand.NewSource(1)), unconnected()
	for step := range 2000 {
		var changed []Instance
		ids := random.Perm(12)
		for _, id := range ids[1 : 1+random.Intn(4)] {
			one := randomInstance(random, fmt.Sprint(id), random.Intn(5))
			if random.Intn(3) == 0 {
				one.Tokens = nil // the same as before
			}
			changed = append(changed, one)
		}
		before := client.latest.Load()
		pointsBefore := slices.Clone(before.points)
		if err := client.receive(encoded(changed, fmt.Sprint(ids[0])), step%50 == 0, true); err != nil {
			t.Fatal(err)
		}
		var sorted []point
		for owner, one := range client.latest.Load().Instances {
			for _, token := range one.Tokens {
				sorted = append(sorted, point{token, int32(owner)})
			}
		}
		slices.SortFunc(sorted, func(a, b point) int { return cmp.Compare(a.token, b.token) })
		if !slices.Equal(client.latest.Load().points, sorted) || !slices.Equal(before.points, pointsBefore) {
			t.Fatalf("step %d: %v, want %v; the view before has %v, and had %v", step, client.latest.Load().points, sorted, before.points, pointsBefore)
		}
	}
}

// largeRing returns a client that has a ring of 450 instances with 2,048 tokens each.
func largeRing(b *testing.B) *Client {
	random, client := rand.New(rand.NewSource(1)), unconnected()
	var all []Instance
	for i := range 450 {
		all = append(all, randomInstance(random, fmt.Sprint("host-", i), 2048))
	}
	if err := client.receive(encoded(all), true, true); err != nil {
		b.Fatal(err)
	}
	b.ResetTimer()
	return client
}

func benchmarkChange(b *testing.B, event []byte) {
	client := largeRing(b)
	before := client.latest.Load()
	for range b.N {
		client.latest.Store(before)
		if err := client.receive(event, false, true); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkJoin(b *testing.B) {
	benchmarkChange(b, encoded([]Instance{randomInstance(rand.New(rand.NewSource(2)), "host-2a", 2048)}))
}

func BenchmarkLeave(b *testing.B) { benchmarkChange(b, encoded(nil, "host-2")) }

func BenchmarkFailure(b *testing.B) {
	benchmarkChange(b, encoded([]Instance{{ID: "host-2", State: "ACTIVE", Status: "down"}}))
}

func BenchmarkOwner(b *testing.B) {
	ring := largeRing(b).Ring()
	for range b.N {
		ring.Owner("user-17")
	}
}

func BenchmarkOwners(b *testing.B) {
	ring := largeRing(b).Ring()
	for i := range b.N {
		ring.Owners(uint32(i)*2654435761, Live)
	}
}
