package ringdaemon

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"
)

func TestTokens(t *testing.T) {
	text, err := os.ReadFile("../../ring-core/src/test/resources/client/key-tokens.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")[1:] {
		tokens, key, _ := strings.Cut(line, "=")
		if found := fmt.Sprint((&Ring{KeyHash: "fnv1a"}).Token(key), (&Ring{KeyHash: "mixed"}).Token(key)); found != tokens {
			t.Errorf("%s, found %s", line, found)
		}
	}
}

func TestTokensAreThoseOfTheRingsHash(t *testing.T) {
	client := unconnected()
	instances := `"instances": [{"id": "a", "state": "ACTIVE", "status": "healthy", "tokens": [2000000000]},
		{"id": "b", "state": "ACTIVE", "status": "healthy", "tokens": [4294967295]}]}`
	for _, step := range []struct{ head, owner, problem string }{
		{`"keyHash": "fnv1a", "replicationFactor": 1,`, "a", "<nil>"},
		{`"keyHash": "mixed",`, "b", "<nil>"},
		{``, "b", "<nil>"}, // a change
		{`"keyHash": "later",`, "b", "key_hash later"},
	} {
		err := client.receive([]byte("{"+step.head+instances), step.head != "", true)
		if owner, _ := client.Ring().Owner("hello"); owner.ID != step.owner || !strings.Contains(fmt.Sprint(err), step.problem) {
			t.Errorf("%v: found %s, %v", step, owner.ID, err)
		}
	}
}

// The answers of dskit, which the daemon's own lookups are tested with.
func TestVectors(t *testing.T) {
	text, err := os.ReadFile("../../ring-core/src/test/resources/vectors/replica-sets.txt")
	if err != nil {
		t.Fatal(err)
	}
	operations := map[string]Operation{"001c0007": Read, "001e0001": Write, "00000001": WriteNoExtend, "0000ffff": Reporting}
	var ring Ring
	checked := 0
	for _, line := range strings.Split(string(text), "\n") {
		words := strings.Split(line, " ")
		switch {
		case words[0] == "ring":
			ring = Ring{}
			fmt.Sscanf(line, "ring %d %t", &ring.ReplicationFactor, &ring.ZoneAware)
		case words[0] == "instance":
			one := Instance{ID: words[1], Zone: strings.Trim(words[2], "-"), State: words[3], Status: "healthy"}
			if words[4] == "1" {
				one.Status = "down"
			}
			json.Unmarshal([]byte("["+strings.Trim(words[8], "-")+"]"), &one.Tokens)
			ring.Instances = append(ring.Instances, one)
			ring.prepare(&Ring{})
		case words[0] == "owners" && operations[words[2]].serving != nil:
			var token uint32
			fmt.Sscan(words[1], &token)
			if found := describe(ring.Owners(token, operations[words[2]])); !strings.Contains(line, "= "+found) {
				t.Errorf("%s, found %s", line, found)
			}
			checked++
		}
	}
	if checked < 500 {
		t.Errorf("only %d vectors", checked)
	}
}

func describe(owners Owners, err error) string {
	if err != nil {
		return "error"
	}
	var ids []string
	for _, one := range owners.Instances {
		ids = append(ids, one.ID)
	}
	return fmt.Sprint(strings.Join(ids, ","), " ", owners.MaxErrors)
}

// RoutingIT runs this with three daemons. The test drains the last one, and stops the first.
func TestFollowsDaemons(t *testing.T) {
	urls := strings.Fields(os.Getenv("TEST_DAEMONS"))
	if len(urls) == 0 {
		t.Skip("needs TEST_DAEMONS")
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	client := Follow(ctx, "default", Options{URLs: urls})
	call := func(method, url string) (owners Owners) {
		request, _ := http.NewRequestWithContext(ctx, method, url, nil)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err, client.Problem())
		}
		defer response.Body.Close()
		json.NewDecoder(response.Body).Decode(&owners)
		return
	}
	agree := func(count int) {
		for i := 0; i < 100; {
			key := fmt.Sprint(i, "ü")
			expected := call("GET", fmt.Sprint(urls[1], "/api/v1/rings/default/owners?key=", i, "%C3%BC"))
			owner, _ := client.Ring().Owner(key)
			if len(expected.Instances) == count && owner.ID == expected.Instances[0].ID && describe(client.Ring().Owners(client.Ring().Token(key), Live)) == describe(expected, nil) {
				i++
			} else {
				time.Sleep(firstPause)
			}
		}
	}
	agree(3)
	call("PUT", urls[2]+"/api/v1/drain")
	agree(2)
	call("POST", urls[0]+"/api/v1/leave")
	agree(1)
	call("DELETE", urls[2]+"/api/v1/drain")
	agree(2)
	if client.Ring().SelfID != "ring-1" {
		t.Errorf("SelfID is %q", client.Ring().SelfID)
	}
}
