// Command tracker runs the HA tracker of Cortex. For each line "CLUSTER REPLICA" it prints whether samples of that replica are
// accepted or dropped.
package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"time"

	"github.com/cortexproject/cortex/pkg/ha"
	"github.com/cortexproject/cortex/pkg/util/services"
	"github.com/go-kit/log"
	"github.com/prometheus/client_golang/prometheus"
)

type noLimits struct{}

func (noLimits) MaxHAReplicaGroups(string) int { return 0 }

func main() {
	store := flag.String("store", "etcd", "etcd or consul")
	address := flag.String("address", "", "HOST:PORT of the store")
	failover := flag.Duration("failover-timeout", 30*time.Second, "as in Cortex")
	flag.Parse()

	var config ha.HATrackerConfig
	defaults := flag.NewFlagSet("", flag.PanicOnError)
	config.RegisterFlags(defaults)
	config.EnableHATracker = true
	config.FailoverTimeout = *failover
	config.UpdateTimeout = *failover / 3
	config.UpdateTimeoutJitterMax = 0
	config.KVStore.Store = *store
	config.KVStore.Etcd.Endpoints = []string{*address}
	config.KVStore.Consul.Host = *address

	logger := log.NewLogfmtLogger(log.NewSyncWriter(os.Stderr))
	tracker, err := ha.NewHATracker(config, noLimits{}, ha.HATrackerStatusConfig{}, prometheus.NewRegistry(), "tracker", logger)
	if err == nil {
		err = services.StartAndAwaitRunning(context.Background(), tracker)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var cluster, replica string
		if _, err := fmt.Sscan(lines.Text(), &cluster, &replica); err != nil {
			fmt.Println("unclear", err)
			continue
		}
		err := tracker.CheckReplica(context.Background(), "anonymous", cluster, replica, time.Now())
		switch {
		case err == nil:
			fmt.Println("accepted")
		case errors.As(err, new(ha.ReplicasNotMatchError)):
			fmt.Println("dropped")
		default:
			fmt.Println("failed", err)
		}
	}
}
