// Package ringdaemon follows a ring of ring-daemon and looks up the owners of keys in this process.
// [Register] makes the process an instance of a ring, [Follow] only looks up keys, and [FakeRing] replaces the daemon in tests.
// [Lead] elects one process, [Once] runs a function in one process for each period, and [Work] divides items among processes.
// docs/client-protocol.md describes the protocol and the rules.
package ringdaemon

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// ErrNoOwners means that the ring is empty or not known yet, or that too few owners of a key are healthy.
var ErrNoOwners = errors.New("ringdaemon: too few owners can serve")

// Instance is an entry of a ring.
type Instance struct {
	ID      string
	Address string // of its application, as HOST:PORT
	Zone    string
	State   string // ACTIVE, JOINING, PENDING or LEAVING; in a ring of Cortex also READONLY
	Status  string // healthy, suspect, failing or down
	Tokens  []uint32
}

// Healthy is also true for an instance that is only suspected.
func (i Instance) Healthy() bool { return i.Status == "healthy" || i.Status == "suspect" }

// Operation says what a lookup is for.
type Operation struct {
	serving   []string
	extending []string // states that add another instance
	live      bool
}

// Live is for routing and sharding: one healthy owner is enough. The others are for replicated data, and need a quorum.
var (
	Live          = Operation{serving: []string{"ACTIVE"}, live: true}
	Read          = Operation{serving: []string{"ACTIVE", "LEAVING", "PENDING", "READONLY"}, extending: []string{"PENDING", "JOINING", "LEFT"}}
	Write         = Operation{serving: []string{"ACTIVE"}, extending: []string{"LEAVING", "PENDING", "JOINING", "LEFT", "READONLY"}}
	WriteNoExtend = Operation{serving: []string{"ACTIVE"}, extending: []string{"READONLY"}}
	Reporting     = Operation{serving: []string{"ACTIVE", "LEAVING", "PENDING", "JOINING", "LEFT", "READONLY"}}
)

// Owners are the instances to ask about a key, and how many of them may fail.
type Owners struct {
	Instances []Instance
	MaxErrors int
}

// Ring is a ring at one moment. Don't change it; then all goroutines can use it.
type Ring struct {
	Instances         []Instance // sorted by ID
	ReplicationFactor int
	ZoneAware         bool
	KeyHash           string // fnv1a or mixed
	SelfID            string // the instance of the first daemon, so of this host
	LeaderID          string // empty if nobody leads
	Epoch             int64
	points            []point
	roster            roster
	registrants       map[string]registrant // by ID; empty in a ring of daemons
	layout            uint64                // grows with each change that a hand-over listener must hear of
	restartGrace      time.Duration
	kept              *usable // set if the instances are those of an older view than the daemon's
	forQuorums        *usable // an older view, for keys that have no quorum in this one
}

// registrant is the process behind an instance of a ring of applications.
type registrant struct {
	Incarnation string
	Host        string
	Labels      map[string]string
	reason      string // why the instance isn't healthy
}

// Labels returns a copy of the labels that an instance has registered. A daemon's instance has none.
func (r *Ring) Labels(id string) map[string]string { return maps.Clone(r.registrants[id].Labels) }

// Host returns the name of the daemon at which an instance has registered. It is empty for a daemon's instance.
func (r *Ring) Host(id string) string { return r.registrants[id].Host }

// Incarnation names the process that has registered an instance, so it differs after a restart. It is empty for a daemon's instance.
func (r *Ring) Incarnation(id string) string { return r.registrants[id].Incarnation }

// indexOf returns -1 if the ring has no such instance.
func (r *Ring) indexOf(id string) int {
	return slices.IndexFunc(r.Instances, func(one Instance) bool { return one.ID == id })
}

// prepare makes a new view ready for lookups. Its instances must be sorted.
func (r *Ring) prepare(before *Ring) {
	r.placeTokens(before)
	r.roster = rosterOf(r)
	same := r.ReplicationFactor == before.ReplicationFactor && r.ZoneAware == before.ZoneAware && r.KeyHash == before.KeyHash && r.SelfID == before.SelfID &&
		slices.EqualFunc(r.Instances, before.Instances, func(a, b Instance) bool {
			return a.ID == b.ID && a.State == b.State && a.Healthy() == b.Healthy() && a.Zone == b.Zone &&
				sameTokens(a.Tokens, b.Tokens) && r.Incarnation(a.ID) == before.Incarnation(a.ID)
		})
	if r.layout = before.layout; !same {
		r.layout++
	}
}

// Token is the place of a key on the circle of this ring.
func (r *Ring) Token(key string) uint32 {
	if r.KeyHash == "mixed" {
		return mixed(key)
	}
	return fnv1a(key)
}

// mixed is FNV-1a 64, the last step of MurmurHash3, and of that the lower 32 bits.
func mixed(key string) uint32 {
	hash := uint64(0xcbf29ce484222325)
	for i := range len(key) {
		hash = (hash ^ uint64(key[i])) * 0x100000001b3
	}
	hash = (hash ^ hash>>33) * 0xff51afd7ed558ccd
	hash = (hash ^ hash>>33) * 0xc4ceb9fe1a85ec53
	return uint32(hash ^ hash>>33)
}

func fnv1a(key string) uint32 {
	hash := uint32(2166136261)
	for i := range len(key) {
		hash = (hash ^ uint32(key[i])) * 16777619
	}
	return hash
}

// Owner returns the instance that handles a key now.
func (r *Ring) Owner(key string) (Instance, error) {
	first := r.successor(r.Token(key))
	for step := range r.points {
		if one := r.Instances[r.points[(first+step)%len(r.points)].owner]; one.State == "ACTIVE" && one.Healthy() {
			return one, nil
		}
	}
	return Instance{}, ErrNoOwners
}

// Owners returns the instances to ask about the [Ring.Token] of a key.
// If the key has no quorum while daemons restart, they come from an older view.
func (r *Ring) Owners(token uint32, operation Operation) (Owners, error) {
	owners, err := r.walk(token, operation)
	if err != nil && !operation.live && r.forQuorums != nil && r.forQuorums.ring.KeyHash == r.KeyHash {
		r.forQuorums.needed.Store(true)
		return r.forQuorums.ring.walk(token, operation)
	}
	return owners, err
}

func (r *Ring) walk(token uint32, operation Operation) (Owners, error) {
	var serving []Instance
	var taken []int32
	var zones []string // of the instances that count
	first, wanted := r.successor(token), r.ReplicationFactor
	if operation.live {
		wanted = min(wanted, r.roster.ownerGroups) // with fewer hosts than replicas, the walk would go all the way round
	}
	for step := 0; step < len(r.points) && len(zones) < wanted && len(taken) < len(r.Instances); step++ {
		owner := r.points[(first+step)%len(r.points)].owner
		one := r.Instances[owner]
		if slices.Contains(taken, owner) || r.ZoneAware && one.Zone != "" && slices.Contains(zones, one.Zone) {
			continue
		}
		taken = append(taken, owner)
		serves := one.Healthy() && slices.Contains(operation.serving, one.State)
		if serves {
			serving = append(serving, one)
		}
		if (serves || !operation.live) && !slices.Contains(operation.extending, one.State) {
			zones = append(zones, one.Zone)
		}
	}
	needed := max(r.ReplicationFactor, len(taken))/2 + 1
	if operation.live {
		needed = 1
	}
	if len(serving) < needed {
		return Owners{}, fmt.Errorf("%w: %d of %d", ErrNoOwners, len(serving), needed)
	}
	return Owners{serving, len(serving) - needed}, nil
}
