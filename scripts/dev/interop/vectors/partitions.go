package main

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/grafana/dskit/ring"
)

var partitionStates = []ring.PartitionState{ring.PartitionPending, ring.PartitionActive, ring.PartitionInactive}

// partitionRing has few partitions, most of them active, and owners, some of partitions that don't exist.
func (o *output) partitionRing(moments func() int64) *ring.PartitionRingDesc {
	desc := ring.NewPartitionRingDesc()
	taken := map[uint32]bool{}
	for id := range int32(o.chance.Intn(12)) {
		state := ring.PartitionActive
		if o.oneIn(3) {
			state = partitionStates[o.chance.Intn(len(partitionStates))]
		}
		desc.Partitions[id] = ring.PartitionDesc{
			Id: id, Tokens: o.tokens(1+o.chance.Intn(5), taken), State: state, StateTimestamp: moments(),
			StateChangeLocked: o.oneIn(5), StateChangeLockedTimestamp: moments(),
		}
	}
	for i := range o.chance.Intn(12) {
		desc.Owners[fmt.Sprintf("i%02d", i)] = ring.OwnerDesc{
			OwnedPartition: int32(o.chance.Intn(12)), State: ring.OwnerActive, UpdatedTimestamp: moments(),
		}
	}
	return desc
}

// partitions writes the entries of a partition ring, a line each.
func (o *output) partitions(about string, desc *ring.PartitionRingDesc) {
	ids := []int32{}
	for id := range desc.Partitions {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	for _, id := range ids {
		p := desc.Partitions[id]
		o.line(about+"partition", id, int32(p.State), p.StateTimestamp, p.StateChangeLocked, p.StateChangeLockedTimestamp,
			joined(p.Tokens))
	}
	owners := []string{}
	for id := range desc.Owners {
		owners = append(owners, id)
	}
	slices.Sort(owners)
	for _, id := range owners {
		owner := desc.Owners[id]
		o.line(about+"owner", id, owner.OwnedPartition, owner.State == ring.OwnerDeleted, owner.UpdatedTimestamp)
	}
}

func partitionIDs(r *ring.PartitionRing, err error) string {
	if err != nil {
		return "error"
	}
	texts := []string{}
	for _, id := range r.PartitionIDs() {
		texts = append(texts, fmt.Sprint(id))
	}
	return orDash(strings.Join(texts, ","))
}

// partitionRings: which partition a key belongs to, who serves a tenant, which keys belong to a partition.
func partitionRings(out *output) {
	moments := func() int64 { return now - 600*int64(out.chance.Intn(14)) + int64(out.chance.Intn(3)) - 1 }
	for range 80 {
		desc := out.partitionRing(moments)
		out.line("ring", 1, false)
		out.partitions("", desc)
		bytes, err := desc.Marshal()
		check(err)
		out.line("bytes", "=", orDash(hex.EncodeToString(bytes)))
		r, err := ring.NewPartitionRing(*desc)
		check(err)
		for range 8 {
			key := out.chance.Uint32()
			if id, err := r.ActivePartitionForKey(key); err != nil {
				out.line("key", key, "=", -1)
			} else {
				out.line("key", key, "=", id)
			}
		}
		for range 5 {
			tenant := out.pick("tenant-a", "tenant-b", "tenant-1", "münchen", fmt.Sprint("t", out.chance.Intn(1000)))
			size := out.chance.Intn(len(desc.Partitions)+3) - 1
			out.line("shard", tenant, size, "=", partitionIDs(r.ShuffleShard(tenant, size)))
			period := time.Duration(1+out.chance.Intn(13)) * 10 * time.Minute
			at := time.UnixMilli(now*1000 + int64(out.chance.Intn(2)*500))
			out.line("lookback", tenant, size, int(period.Seconds()), at.UnixMilli(), "=",
				partitionIDs(r.ShuffleShardWithLookback(tenant, size, period, at)))
		}
		for _, id := range r.PartitionIDs() {
			ranges, err := r.GetTokenRangesForPartition(id)
			check(err)
			out.line("ranges", id, "=", joined(ranges))
		}
	}
}

// partitionMerges: what becomes of two values. No ties of timestamps.
func partitionMerges(out *output) {
	second := int64(now)
	moments := func() int64 { second++; return second }
	for range 60 {
		mine := out.partitionRing(moments)
		theirs := out.partitionRing(moments)
		for id, p := range theirs.Partitions {
			if known, found := mine.Partitions[id]; found {
				p.Tokens = known.Tokens // they never differ
			}
			if out.oneIn(2) {
				p.StateTimestamp -= 40
			}
			if out.oneIn(2) {
				p.StateChangeLockedTimestamp -= 40
			}
			if out.oneIn(5) {
				p.State = ring.PartitionDeleted
			}
			theirs.Partitions[id] = p
		}
		for id, owner := range theirs.Owners {
			if out.oneIn(2) {
				owner.UpdatedTimestamp -= 40
			}
			if out.oneIn(5) {
				owner.State = ring.OwnerDeleted
			}
			theirs.Owners[id] = owner
		}
		out.line("merge")
		out.partitions("mine-", mine)
		out.partitions("theirs-", theirs)
		_, err := mine.Merge(theirs, false)
		check(err)
		out.partitions("merged-", mine)
		second += 100
	}
}
