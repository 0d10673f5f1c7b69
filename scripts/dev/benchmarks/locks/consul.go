package main

import (
	"encoding/json"
	"strings"
)

// consul speaks the HTTP API of Consul and ring-daemon.
type consul struct{ *cluster }

func (c consul) session(at int) string {
	text, _ := c.call(at, "PUT", "/v1/session/create", `{"LockDelay": "0s"}`)
	var made struct{ ID string }
	check(json.Unmarshal([]byte(text), &made))
	return made.ID
}

func (c consul) acquire(at int, key, session string) bool {
	text, _ := c.call(at, "PUT", "/v1/kv/"+key+"?acquire="+session, "x")
	return strings.HasPrefix(text, "true")
}

func (c consul) release(at int, key, session string) {
	c.call(at, "PUT", "/v1/kv/"+key+"?release="+session, "x")
}

func (c consul) watch(at int, key, session string) func() {
	for {
		text, header := c.call(at, "GET", "/v1/kv/"+key, "")
		if strings.Contains(text, session) {
			return func() { c.call(at, "GET", "/v1/kv/"+key+"?wait=50s&index="+header.Get("X-Consul-Index"), "") }
		}
	}
}
