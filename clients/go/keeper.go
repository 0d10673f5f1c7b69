package ringdaemon

import (
	"slices"
	"sync/atomic"
	"time"
)

// maxKept is how long the daemon may send views that aren't usable. Time without a daemon doesn't count.
const maxKept = 30 * time.Second

// usable is a usable view, and when the daemon last confirmed it.
type usable struct {
	ring      *Ring
	confirmed time.Time
	needed    atomic.Bool // whether a lookup for a quorum had to use it
}

// keeper keeps the last usable view while daemons stop and start: docs/clients.md, "While daemons restart".
type keeper struct {
	isUsable func(*Ring) bool
	last     *usable       // nil before the first, and once it is given up
	keeping  bool          // a later view than the last usable one has arrived
	kept     time.Duration // with a connection since that view
	heard    time.Time
}

// update takes the daemon's view, which may be the first of a connection. It returns the older view that is kept, or nil.
func (k *keeper) update(view *Ring, first bool, now time.Time) *usable {
	if k.isUsable(view) {
		k.last, k.keeping, k.kept = &usable{ring: view, confirmed: now}, false, 0
	} else if k.last != nil {
		if k.keeping && !first {
			k.kept += now.Sub(k.heard)
		}
		// After a start, checks fail until their first result.
		k.keeping = k.keeping || first || !beganToFail(k.last.ring, view)
		if !k.keeping || k.kept >= maxKept {
			k.last = nil
		}
	}
	k.heard = now
	if !k.keeping {
		return nil
	}
	return k.last
}

func (i Instance) serves() bool { return len(i.Tokens) > 0 && i.State == "ACTIVE" && i.Healthy() }

func hasOwners(view *Ring) bool { return slices.ContainsFunc(view.Instances, Instance.serves) }

// hasQuorums counts instead of looking up all keys, so it can deny what lookups would still achieve.
func hasQuorums(view *Ring) bool {
	zones := map[string]bool{}
	serving, missing := 0, 0
	for _, one := range view.Instances {
		if one.serves() && (!view.ZoneAware || one.Zone == "" || !zones[one.Zone]) {
			zones[one.Zone] = true
			serving++
		} else if !one.serves() && len(one.Tokens) > 0 {
			missing++
		}
	}
	return serving > view.ReplicationFactor/2 && missing <= (view.ReplicationFactor-1)/2
}

func beganToFail(before, view *Ring) bool {
	failing := map[string]bool{}
	for _, one := range view.Instances {
		failing[one.ID] = one.State == "ACTIVE" && one.Status == "failing"
	}
	return slices.ContainsFunc(before.Instances, func(one Instance) bool { return one.serves() && failing[one.ID] })
}
