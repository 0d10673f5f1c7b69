package main

import (
	"bufio"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
)

// etcd speaks the JSON form of etcd's API. A lock is a key that is created only if there is none, with the lease of its holder.
type etcd struct{ *cluster }

func text64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

func (c etcd) session(at int) string {
	text, _ := c.call(at, "POST", "/v3/lease/grant", `{"TTL": 3600}`)
	var made struct{ ID string }
	check(json.Unmarshal([]byte(text), &made))
	return made.ID
}

func (c etcd) acquire(at int, key, session string) bool {
	text, _ := c.call(at, "POST", "/v3/kv/txn", fmt.Sprintf(
		`{"compare": [{"key": "%s", "target": "CREATE", "create_revision": "0"}],
		  "success": [{"request_put": {"key": "%s", "value": "eA==", "lease": "%s"}}]}`, text64(key), text64(key), session))
	return strings.Contains(text, `"succeeded":true`)
}

func (c etcd) release(at int, key, session string) {
	c.call(at, "POST", "/v3/kv/deleterange", fmt.Sprintf(`{"key": "%s"}`, text64(key)))
}

func (c etcd) watch(at int, key, session string) func() {
	for {
		text, _ := c.call(at, "POST", "/v3/kv/range", fmt.Sprintf(`{"key": "%s"}`, text64(key)))
		var found struct {
			Header struct {
				Revision int64 `json:",string"`
			}
			Kvs []struct{ Lease string }
		}
		check(json.Unmarshal([]byte(text), &found))
		if len(found.Kvs) == 1 && found.Kvs[0].Lease == session {
			return func() {
				stream := c.send(at, "POST", "/v3/watch", fmt.Sprintf(
					`{"create_request": {"key": "%s", "start_revision": "%d"}}`, text64(key), found.Header.Revision+1))
				defer stream.Body.Close()
				lines := bufio.NewScanner(stream.Body)
				for lines.Scan() && !strings.Contains(lines.Text(), `"events"`) {
				}
				check(lines.Err())
			}
		}
	}
}
