// A member of a gossip cluster, or of a ring in a store, by the Go libraries.
//
//	member -name N [-port P] [-join HOST:PORT] [-label L] [-ring KEY [-observe] [-partitions KEY]]     as in Mimir, Loki and Tempo: grafana/dskit, over TCP
//	member -udp -name N [-port P] [-join …] [-label L] [-key BASE64]      as in Serf and Consul: memberlist itself, over UDP
//	member -name N -store etcd|consul -address HOST:PORT -ring KEY      grafana/dskit, without gossip
//
// Listens on 127.0.0.1. With -ring it registers an instance in that ring, unless it only observes. Prints a line of JSON whenever what it sees has
// changed. Leaves when its standard input ends, or at SIGTERM.
package main

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"os/signal"
	"syscall"
	"time"

	kitlog "github.com/go-kit/log"
	"github.com/grafana/dskit/flagext"
	"github.com/grafana/dskit/kv"
	"github.com/grafana/dskit/kv/codec"
	kvml "github.com/grafana/dskit/kv/memberlist"
	"github.com/grafana/dskit/ring"
	"github.com/grafana/dskit/services"
	"github.com/hashicorp/memberlist"
	"github.com/prometheus/client_golang/prometheus"
)

type view struct {
	Port      int               `json:"port"`
	Members   []string          `json:"members"`
	Instances map[string]string `json:"instances,omitempty"`
}

var (
	name      = flag.String("name", "go", "of the node, and of its instance")
	port      = flag.Int("port", 0, "to listen on; 0: any free one")
	join      = flag.String("join", "", "HOST:PORT of a member")
	label     = flag.String("label", "", "of the cluster")
	udp       = flag.Bool("udp", false, "memberlist itself, without dskit")
	key       = flag.String("key", "", "that encrypts, in base64; with -udp only")
	parts     = flag.String("partitions", "", "key of a partition ring to own partition 7 of; with -ring only")
	watch     = flag.Bool("observe", false, "don't register in the ring")
	sync      = flag.Duration("sync", 30*time.Second, "between exchanges of everything with a random member; not with -udp")
	rings     = flag.String("ring", "", "key of a ring to register in, with its prefix; not with -udp")
	storeKind = flag.String("store", "", "etcd or consul, in place of gossip")
	address   = flag.String("address", "", "HOST:PORT of the store")
	httpPort  = flag.Int("http", 0, "port for dskit's page of the ring that it registers in")
)

func main() {
	flag.Parse()
	start := grafana
	if *udp {
		start = plain
	} else if *storeKind != "" {
		start = stored
	}
	look, leave := start()
	ended, end := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		end()
	}()
	last := ""
	for {
		line, err := json.Marshal(look())
		check(err)
		if string(line) != last {
			last = string(line)
			fmt.Println(last)
		}
		select {
		case <-ended.Done():
			leave()
			return
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func plain() (func() view, func()) {
	cfg := memberlist.DefaultLANConfig()
	cfg.Name, cfg.Label, cfg.LogOutput = *name, *label, os.Stderr
	cfg.BindAddr, cfg.BindPort, cfg.AdvertisePort = "127.0.0.1", *port, *port
	if *key != "" {
		secret, err := base64.StdEncoding.DecodeString(*key)
		check(err)
		cfg.SecretKey = secret
	}
	list, err := memberlist.Create(cfg)
	check(err)
	if *join != "" {
		_, err = list.Join([]string{*join})
		check(err)
	}
	look := func() view {
		seen := view{Port: int(list.LocalNode().Port)}
		for _, node := range list.Members() {
			seen.Members = append(seen.Members, node.Name)
		}
		return seen
	}
	return look, func() {
		check(list.Leave(5 * time.Second))
		check(list.Shutdown())
	}
}

func register(client kv.Client, logger kitlog.Logger) *ring.BasicLifecycler {
	instance, err := ring.NewBasicLifecycler(
		ring.BasicLifecyclerConfig{
			ID: *name, Addr: "127.0.0.1:9095", HeartbeatPeriod: time.Second, HeartbeatTimeout: time.Minute, NumTokens: 4,
		},
		"ring", *rings, client,
		ring.NewLeaveOnStoppingDelegate(ring.NewInstanceRegisterDelegate(ring.ACTIVE, 4), logger),
		logger, prometheus.NewRegistry())
	check(err)
	check(services.StartAndAwaitRunning(context.Background(), instance))
	if *httpPort != 0 {
		go func() { check(http.ListenAndServe(fmt.Sprint("127.0.0.1:", *httpPort), instance)) }()
	}
	return instance
}

func stored() (func() view, func()) {
	logger := kitlog.NewLogfmtLogger(os.Stderr)
	var cfg kv.Config
	cfg.RegisterFlagsWithPrefix("", "", flag.NewFlagSet("", flag.ExitOnError)) // the defaults
	cfg.Store, cfg.Etcd.Endpoints, cfg.Consul.Host = *storeKind, []string{*address}, *address
	client, err := kv.NewClient(cfg, ring.GetCodec(), nil, logger)
	check(err)
	instance := register(client, logger)
	leave := func() { check(services.StopAndAwaitTerminated(context.Background(), instance)) }
	return func() view { return view{} }, leave
}

type noDNS struct{}

func (noDNS) Resolve(context.Context, []string) error { return nil }
func (noDNS) Addresses() []string                     { return nil }

func grafana() (func() view, func()) {
	ctx := context.Background()
	logger := kitlog.NewLogfmtLogger(os.Stderr)
	var cfg kvml.KVConfig
	flagext.DefaultValues(&cfg)
	cfg.NodeName, cfg.RandomizeNodeName, cfg.ClusterLabel = *name, false, *label
	cfg.TCPTransport.BindAddrs, cfg.TCPTransport.BindPort = []string{"127.0.0.1"}, *port
	cfg.Codecs = []codec.Codec{ring.GetCodec(), ring.GetPartitionRingCodec()}
	cfg.PushPullInterval = *sync
	if *join != "" {
		cfg.JoinMembers = []string{*join}
	}
	service := kvml.NewKVInitService(&cfg, logger, noDNS{}, prometheus.NewRegistry())
	check(services.StartAndAwaitRunning(ctx, service))
	store, err := service.GetMemberlistKV()
	check(err)
	check(store.AwaitRunning(ctx))
	page := kvml.NewHTTPStatusHandler(service, nil)
	var instance *ring.BasicLifecycler
	var client kv.Client
	if *rings != "" {
		client, err = kvml.NewClient(store, ring.GetCodec())
		check(err)
	}
	if *rings != "" && !*watch {
		instance = register(client, logger)
	}
	if *parts != "" {
		partitions, err := kvml.NewClient(store, ring.GetPartitionRingCodec())
		check(err)
		owner := ring.NewPartitionInstanceLifecycler(
			ring.PartitionInstanceLifecyclerConfig{
				PartitionID: 7, InstanceID: *name, WaitOwnersCountOnPending: 1, PollingInterval: time.Second,
			},
			"partitions", *parts, partitions, logger, prometheus.NewRegistry())
		check(services.StartAndAwaitRunning(ctx, owner))
	}
	look := func() view {
		answer := httptest.NewRecorder()
		request := httptest.NewRequest(http.MethodGet, "/", nil)
		request.Header.Set("Accept", "application/json")
		page.ServeHTTP(answer, request)
		var status struct{ SortedMembers []struct{ Name string } }
		check(json.Unmarshal(answer.Body.Bytes(), &status))
		seen := view{Port: store.GetListeningPort()}
		for _, member := range status.SortedMembers {
			seen.Members = append(seen.Members, member.Name)
		}
		if client != nil {
			value, err := client.Get(ctx, *rings)
			check(err)
			if desc, ok := value.(*ring.Desc); ok && desc != nil {
				seen.Instances = map[string]string{}
				for id, one := range desc.Ingesters {
					seen.Instances[id] = one.State.String()
				}
			}
		}
		return seen
	}
	return look, func() {
		if instance != nil {
			check(services.StopAndAwaitTerminated(ctx, instance))
		}
		check(services.StopAndAwaitTerminated(ctx, service))
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
