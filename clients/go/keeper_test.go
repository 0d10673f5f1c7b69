package ringdaemon

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"
)

// view makes a ring from instances as ID:STATE:STATUS:ZONE.
func view(replicas int, zoneAware bool, instances ...string) *Ring {
	ring := &Ring{ReplicationFactor: replicas, ZoneAware: zoneAware}
	for _, text := range instances {
		parts := strings.Split(text, ":")
		ring.Instances = append(ring.Instances, Instance{ID: parts[0], State: parts[1], Status: parts[2], Zone: strings.Trim(parts[3], "-"), Tokens: []uint32{uint32(text[0])}})
	}
	return ring
}

func serving(kept *usable, otherwise *Ring) string {
	if kept != nil {
		otherwise = kept.ring
	}
	var ids []string
	for _, one := range otherwise.Instances {
		if one.serves() {
			ids = append(ids, one.ID)
		}
	}
	return cmp.Or(strings.Join(ids, ","), "-")
}

// The cases that the clients in all languages are tested with.
func TestKeepsTheLastUsableRing(t *testing.T) {
	text, err := os.ReadFile("../../ring-core/src/test/resources/client/kept-rings.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, one := range strings.Split(strings.TrimSpace(string(text)), "\n\n")[1:] {
		lines := strings.Split(one, "\n")
		replicas, zoneAware := 0, false
		fmt.Sscanf(lines[0], "case %d %t", &replicas, &zoneAware)
		owners, quorums := keeper{isUsable: hasOwners}, keeper{isUsable: hasQuorums}
		for _, line := range lines[1:] {
			words := strings.Fields(line)
			var second int64
			fmt.Sscan(words[0], &second)
			sent, first, now := view(replicas, zoneAware, words[2:len(words)-3]...), words[1] == "ring", time.Unix(second, 0)
			found := serving(owners.update(sent, first, now), sent) + " " + serving(quorums.update(sent, first, now), &Ring{})
			if !strings.HasSuffix(line, " = "+found) {
				t.Errorf("%s: %s, found %s", lines[0], line, found)
			}
		}
	}
}

func TestAKeptRingAgesAndIsReportedWithTheLatestLeader(t *testing.T) {
	views, changes := make(chan *Ring), make(chan *Ring, 10)
	daemon := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, _ *http.Request) {
		for ring := range views {
			data, _ := json.Marshal(ring)
			fmt.Fprintf(response, "event: ring\ndata: %s\n\n:\n", data)
			response.(http.Flusher).Flush()
		}
	}))
	defer daemon.Close()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	client := Follow(ctx, "r", Options{URLs: []string{daemon.URL}, OnChange: func(_, after *Ring) { changes <- after }})
	send := func(leader string, instances ...string) {
		ring := view(3, false, instances...)
		ring.LeaderID, ring.KeyHash = leader, "fnv1a"
		views <- ring
		if found := (<-changes).LeaderID; found != leader {
			t.Errorf("the leader is %q, not %q", found, leader)
		}
	}
	expect := func(operation Operation, owners string, problem error) {
		t.Helper()
		if found := describe(client.Ring().Owners(0, operation)); found != owners || !errors.Is(client.Problem(), problem) {
			t.Errorf("owners %s, problem %v", found, client.Problem())
		}
	}

	send("a", "a:ACTIVE:healthy:-", "b:ACTIVE:suspect:-")
	send("a", "a:ACTIVE:healthy:-", "b:LEAVING:healthy:-")
	confirmed := time.Now()
	expect(Live, "a 0", nil)
	expect(Write, "a,b 0", errKeptForQuorums)
	send("")
	expect(Live, "a 0", errKeptForOwners)
	expect(Write, "a,b 0", errKeptForOwners)
	if since := time.Since(confirmed); client.Age() < since {
		t.Errorf("the age is %v after %v", client.Age(), since)
	}
	send("c", "b:ACTIVE:healthy:-", "c:ACTIVE:healthy:-")
	expect(Write, "b,c 0", nil)

	close(views)
}

func TestARingOfApplicationsThatHasDisappearedHasNoHoldersOnceItsViewIsOld(t *testing.T) {
	daemons := daemonsOf(answering(t, 404, `{"type": "/problems/unknown-ring", "detail": "no such ring"}`))
	holdersAfter := func(age time.Duration, registrants map[string]registrant) int {
		client, ring := newClient(patient(t), "r", daemonsInstance{}, nil), view(1, false, "a:ACTIVE:healthy:-")
		ring.registrants, ring.restartGrace = registrants, time.Hour
		client.accept(ring, true)
		heard := time.Now().Add(-age)
		client.heard.Store(&heard)
		expectError(t, stream{client, daemons, maxPause}.follow(patient(t), daemons[0], true), "no such ring")
		expect(t, describe(client.Ring().Owners(0, Live)), "a 0")
		return len(client.Holders("key"))
	}
	registered, old := map[string]registrant{"a": {}}, time.Hour+ageBeyondGrace
	expect(t, []int{holdersAfter(time.Minute, registered), holdersAfter(old, registered), holdersAfter(old, nil)}, "[1 0 1]")
}
