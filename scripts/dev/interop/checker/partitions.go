package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	kitlog "github.com/go-kit/log"
	"github.com/grafana/dskit/ring"
	"github.com/grafana/dskit/services"
	"github.com/prometheus/client_golang/prometheus"
)

// own lets theirs-1, theirs-2 and so on own the partition of that number until all of these partitions are active.
func own(ctx context.Context, o options) {
	store := client(o, ring.GetPartitionRingCodec(), kitlog.NewNopLogger())
	for number := int32(1); number <= int32(o.instances); number++ {
		owner := ring.NewPartitionInstanceLifecycler(
			ring.PartitionInstanceLifecyclerConfig{
				PartitionID: number, InstanceID: fmt.Sprint("theirs-", number), WaitOwnersCountOnPending: 1,
				WaitOwnersDurationOnPending: time.Second, PollingInterval: 200 * time.Millisecond,
			},
			"partitions", o.key, store, kitlog.NewNopLogger(), prometheus.NewRegistry())
		check(services.StartAndAwaitRunning(ctx, owner))
		for state := ring.PartitionUnknown; state != ring.PartitionActive; time.Sleep(200 * time.Millisecond) {
			var err error
			state, _, err = owner.GetPartitionState(ctx)
			check(err)
		}
		check(services.StopAndAwaitTerminated(ctx, owner))
	}
}

// edit gives a partition another state.
func edit(ctx context.Context, o options) {
	state, known := ring.PartitionState_value["Partition"+o.state]
	if !known {
		check(fmt.Errorf("unknown state %s", o.state))
	}
	editor := ring.NewPartitionRingEditor(o.key, client(o, ring.GetPartitionRingCodec(), kitlog.NewNopLogger()))
	check(editor.ChangePartitionState(ctx, int32(o.partition), ring.PartitionState(state)))
}

// partitions: the state and the owners of each, and the active partition of all keys.
func partitions(ctx context.Context, o options) {
	value, err := client(o, ring.GetPartitionRingCodec(), kitlog.NewNopLogger()).Get(ctx, o.key)
	check(err)
	r, err := ring.NewPartitionRing(*ring.GetOrCreatePartitionRingDesc(value))
	check(err)
	out := bufio.NewWriter(os.Stdout)
	for _, id := range r.PartitionIDs() {
		state := ""
		for _, partition := range r.Partitions() {
			if partition.Id == id {
				state = strings.ToLower(partition.State.CleanName())
			}
		}
		owners := r.PartitionOwnerIDsCopy(id)
		slices.Sort(owners)
		fmt.Fprintln(out, "partition", id, "=", state, strings.Join(owners, ","))
	}
	for i := range o.keys {
		key := fmt.Sprint("key-", i)
		active, err := r.ActivePartitionForKey(point(key))
		check(err)
		fmt.Fprintln(out, key, "=", active)
	}
	check(out.Flush())
}
