package ringdaemon

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func ids(instances []Instance) string {
	var all []string
	for _, one := range instances {
		all = append(all, one.ID)
	}
	return strings.Join(all, ",")
}

// sendView gives a client a whole ring, from instances as ID:INCARNATION:STATE:STATUS:ZONE:TOKENS.
func sendView(t *testing.T, client *Client, head map[string]any, instances ...string) {
	t.Helper()
	var all []any
	for _, text := range instances {
		parts := strings.Split(text, ":")
		var tokens any = json.RawMessage("[" + strings.ReplaceAll(strings.Trim(parts[5], "-"), "+", ",") + "]")
		if parts[5] == "derived" {
			tokens = derivedTokens("cache", parts[0], 1)
		}
		all = append(all, map[string]any{"id": parts[0], "state": parts[2], "status": parts[3], "zone": strings.Trim(parts[4], "-"),
			"registration": map[string]any{"incarnation": parts[1]}, "tokens": tokens})
	}
	head["instances"] = all
	if head["keyHash"] == nil {
		head["keyHash"] = "fnv1a"
	}
	data, _ := json.Marshal(head)
	if err := client.receive(data, true, true); err != nil {
		t.Fatal(err)
	}
}

// The cases that the clients in all languages are tested with.
func TestHandoverVectors(t *testing.T) {
	text, err := os.ReadFile("../../ring-core/src/test/resources/client/handover.txt")
	if err != nil {
		t.Fatal(err)
	}
	client, before, head, checked := unconnected(), &Ring{}, map[string]any{}, 0
	for at, line := range strings.Split(string(text), "\n") {
		if line == "" || line[0] == '#' {
			continue
		}
		question, want, _ := strings.Cut(line, " = ")
		words, ring, found := strings.Fields(question), client.latest.Load(), ""
		number := func(i int) int64 { parsed, _ := strconv.ParseInt(words[i], 10, 64); return parsed }
		switch words[0] {
		case "case":
			client, head = unconnected(), map[string]any{"replicationFactor": number(1), "zoneAware": words[2] == "true"}
			continue
		case "view":
			before = ring
			sendView(t, client, head, words[1:]...)
			continue
		case "tokens":
			tokens, sum := derivedTokens(words[1], words[2], int(number(3))), int64(0)
			for _, token := range tokens {
				sum += int64(token)
			}
			found = fmt.Sprint(len(tokens), tokens[0], tokens[len(tokens)-1], sum)
		case "holders":
			found = ids(ring.instancesAt(ring.take(uint32(number(1)), ring.ReplicationFactor)))
		case "count":
			owners, err := ring.ownersN(uint32(number(1)), int(number(2)))
			if found = ids(owners); errors.Is(err, ErrNoOwners) != (want == "-") {
				t.Errorf("line %d: error %v", at+1, err)
			}
		case "ranges":
			found = ring.Ranges(words[1]).String()
		case "gained":
			gained := ring.Ranges(words[1])
			if before.Incarnation(words[1]) == ring.Incarnation(words[1]) {
				gained = gained.minus(before.Ranges(words[1]))
			}
			found = gained.String()
		case "size":
			ranges, points := ring.Ranges(words[1]), int64(0)
			for _, one := range ranges {
				points += int64(one.Last-one.First) + 1
			}
			found = fmt.Sprint(len(ranges), points)
		}
		if checked++; cmp.Or(found, "-") != want {
			t.Errorf("line %d: %s, found %s", at+1, line, found)
		}
	}
	if checked < 200 {
		t.Errorf("only %d vectors", checked)
	}
}

func TestRangesHoldersAndOwnersAgreeInRandomRings(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	pick := func(options ...string) string { return options[random.Intn(len(options))] }
	for range 500 {
		client, places := unconnected(), random.Perm(20)
		var instances []string
		for i := range random.Intn(7) {
			instances = append(instances, fmt.Sprintf("%d:1:%s:%s:%s:%d+%d", i, pick("ACTIVE", "ACTIVE", "JOINING", "LEAVING"),
				pick("healthy", "suspect", "down"), pick("-", "x", "y"), places[2*i], places[2*i+1]))
		}
		sendView(t, client, map[string]any{"replicationFactor": 1 + random.Intn(3), "zoneAware": random.Intn(2) == 0}, instances...)
		ring := client.latest.Load()
		for token := range uint32(22) {
			holders := ring.instancesAt(ring.take(token, ring.ReplicationFactor))
			for _, one := range ring.Instances {
				if ring.Ranges(one.ID).Contains(token) != strings.Contains(ids(holders), one.ID) {
					t.Fatalf("%v: %d has the holders %s, but %s has %v", instances, token, ids(holders), one.ID, ring.Ranges(one.ID))
				}
			}
			owners, _ := ring.Owners(token, Live)
			if active := slices.DeleteFunc(holders, func(one Instance) bool { return one.State != "ACTIVE" }); ids(active) != ids(owners.Instances) {
				t.Fatalf("%v: %d has the ACTIVE holders %s, but the owners %s", instances, token, ids(active), ids(owners.Instances))
			}
		}
	}
}

func TestTheNumberOfOwnersMustBePositive(t *testing.T) {
	_, err := (&Ring{}).OwnersN("key", 0)
	expectError(t, err, "1 or more, not 0")
}

func TestRangesAsText(t *testing.T) {
	for text, want := range map[string]string{"": "", " 0-99,200-4294967295\n": "0-99,200-4294967295", "5-5,6-9": "5-9"} {
		if ranges, err := ParseRanges(text); err != nil || ranges.String() != want || ranges.Empty() != (want == "") {
			t.Errorf("%q: %v, %v", text, ranges, err)
		}
	}
	for _, text := range []string{"5", "5-", "-5", "9-5", "0-5,5-9", "7-9,0-5", "0-4294967296", "0-4294967295,0-1", "0-5,", "+1-5", "1-2-3", "0-5, 7-9", "a-b"} {
		_, err := ParseRanges(text)
		expectError(t, err, "ranges must be ascending and look like")
	}
	if all := (Ranges{{0, math.MaxUint32}}); !all.Contains(0) || !all.Contains(math.MaxUint32) || !all.minus(all).Empty() {
		t.Error("the whole circle lacks an end")
	}
}
