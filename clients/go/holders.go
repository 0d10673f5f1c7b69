package ringdaemon

import (
	"fmt"
	"math"
	"slices"
)

// roster is what a walk needs to know about the instances of a view.
//
// A walk goes clockwise from a key, and takes one owner from each group until it has enough. A group is a zone, or a single
// instance if zones don't count. Newcomers that it passes are taken too, but don't count: they will be owners soon.
type roster struct {
	members      []member // in the order of Instances
	holders      int      // owners and newcomers
	holdersIn    []int    // by group
	ownerGroups  int      // groups that have an owner
	ownersInRing int
}

type member struct {
	group int32
	owns  bool // healthy and ACTIVE
	holds bool // an owner, or a newcomer: healthy and JOINING
}

func rosterOf(view *Ring) roster {
	all := roster{members: make([]member, len(view.Instances)), holdersIn: make([]int, len(view.Instances))}
	zones := map[string]int32{} // a group has the index of its first instance
	hasOwner := make([]bool, len(view.Instances))
	for i, one := range view.Instances {
		group := int32(i)
		if known, found := zones[one.Zone]; found {
			group = known
		} else if view.ZoneAware && one.Zone != "" {
			zones[one.Zone] = group
		}
		owns := one.serves()
		holds := owns || len(one.Tokens) > 0 && one.State == "JOINING" && one.Healthy()
		all.members[i] = member{group, owns, holds}
		if holds {
			all.holders++
			all.holdersIn[group]++
		}
		if owns {
			all.ownersInRing++
		}
		if owns && !hasOwner[group] {
			hasOwner[group] = true
			all.ownerGroups++
		}
	}
	return all
}

// Holders returns the instances that store a key: its [Live] owners, and the healthy JOINING instances that will be owners.
// Write to all of them. They are in the order of the ring, and there may be none.
func (r *Ring) Holders(key string) []Instance {
	return r.instancesAt(r.take(r.Token(key), r.ReplicationFactor))
}

// OwnersN returns the first n healthy ACTIVE instances for a key, whatever the ring's number of replicas is.
// They are in different zones as long as there are enough. It returns fewer if the ring has fewer, and [ErrNoOwners] if it has none.
func (r *Ring) OwnersN(key string, n int) ([]Instance, error) { return r.ownersN(r.Token(key), n) }

func (r *Ring) ownersN(token uint32, n int) ([]Instance, error) {
	if n < 1 {
		return nil, fmt.Errorf("ringdaemon: the number of owners must be 1 or more, not %d", n)
	}
	found := slices.DeleteFunc(r.take(token, n), func(at int32) bool { return !r.roster.members[at].owns })
	for step := r.successor(token); len(found) < min(n, r.roster.ownersInRing); step++ {
		if at := r.points[step%len(r.points)].owner; r.roster.members[at].owns && !slices.Contains(found, at) {
			found = append(found, at)
		}
	}
	if len(found) == 0 {
		return nil, ErrNoOwners
	}
	return r.instancesAt(found), nil
}

// take returns the indexes of up to count owners, and of the newcomers on the way.
func (r *Ring) take(token uint32, count int) []int32 {
	taken, full := make([]int32, 0, 8), make([]int32, 0, 8)
	left := r.roster.holders // that can still be taken, so that the walk ends early if there are too few groups
	for step := r.successor(token); len(full) < count && left > 0; step++ {
		at := r.points[step%len(r.points)].owner
		one := r.roster.members[at]
		if !one.holds || slices.Contains(full, one.group) || slices.Contains(taken, at) {
			continue
		}
		if one.owns {
			full = append(full, one.group)
			left -= r.roster.holdersIn[one.group] - r.roster.countIn(one.group, taken)
		} else {
			left--
		}
		taken = append(taken, at)
	}
	return taken
}

func (r *roster) countIn(group int32, indexes []int32) (count int) {
	for _, at := range indexes {
		if r.members[at].group == group {
			count++
		}
	}
	return count
}

func (r *Ring) instancesAt(indexes []int32) []Instance {
	found := make([]Instance, len(indexes))
	for i, at := range indexes {
		found[i] = r.Instances[at]
	}
	return found
}

func (r *Ring) holds(id, key string) bool {
	return slices.ContainsFunc(r.take(r.Token(key), r.ReplicationFactor), func(at int32) bool { return r.Instances[at].ID == id })
}

// Ranges returns the keys whose [Ring.Holders] include an instance. There are none if the ring doesn't have it.
func (r *Ring) Ranges(id string) Ranges {
	wanted := r.indexOf(id)
	if wanted < 0 || r.roster.holders == 0 || !r.roster.members[wanted].holds {
		return nil
	}
	var ranges Ranges
	from := uint32(0) // all keys from one token to just before the next have the same walk
	for next, one := range r.points {
		if one.token > from && r.reaches(next, int32(wanted)) {
			ranges = ranges.add(from, one.token-1)
		}
		from = one.token
	}
	if r.reaches(0, int32(wanted)) {
		ranges = ranges.add(from, math.MaxUint32)
	}
	return ranges
}

// reaches says whether the walk that begins at a point takes an owner or newcomer.
func (r *Ring) reaches(first int, wanted int32) bool {
	full := make([]int32, 0, 8)
	for step := first; len(full) < r.ReplicationFactor; step++ {
		at := r.points[step%len(r.points)].owner
		switch one := r.roster.members[at]; {
		case at == wanted:
			return true
		case one.owns && one.group == r.roster.members[wanted].group:
			return false
		case one.owns && !slices.Contains(full, one.group):
			full = append(full, one.group)
		}
	}
	return false
}
