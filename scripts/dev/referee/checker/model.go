package main

import (
	"fmt"
	"math/bits"

	"github.com/anishathalye/porcupine"
)

// The outcomes of a request. Those that certainly did nothing, and tell nothing, aren't in a history.
const (
	done    = "done"
	refused = "refused" // false or 409 for a key, 404 for a pool
	unknown = "unknown" // it may take effect once, at any later time, or never
)

// Key is what a read shows. No two writes have the same Value, and "" means that the key doesn't exist.
type Key struct{ Value, Session string }

// Request is about a Group, which is two keys or one pool. referee_history.py writes these fields.
type Request struct {
	Client       int
	Host, Group  string
	Verb         string
	Call, Return int64 // nanoseconds
	Outcome      string

	Key            int // 0 or 1
	Value, Session string
	Expected       string // the value whose ModifyIndex is the condition of a write
	Seen           [2]Key
	Indexes        [2]uint64 // ModifyIndex of the keys that were seen

	Items          uint // one bit for each item
	Added, Removed int
}

type state struct {
	keys    [2]Key
	hasPool bool
	items   uint
}

var model = porcupine.Model{
	Init:              func() any { return state{} },
	Step:              func(before, request, _ any) (bool, any) { return step(before.(state), request.(*Request)) },
	DescribeOperation: func(request, _ any) string { return fmt.Sprintf("%+v", *request.(*Request)) },
}

// step returns whether the request's answer fits the state, and the state after it.
func step(before state, r *Request) (bool, state) {
	apply := writeKey
	switch r.Verb {
	case "get":
		return before.keys[r.Key] == r.Seen[r.Key], before
	case "list", "watch":
		return before.keys == r.Seen, before
	case "set-items", "add-items", "remove-items", "delete-pool":
		apply = editPool
	}
	works, after := apply(before, r)
	if !works {
		return r.Outcome != done, before
	}
	hasRightCounts := r.Added == bits.OnesCount(after.items&^before.items) && r.Removed == bits.OnesCount(before.items&^after.items)
	return r.Outcome == unknown || r.Outcome == done && (hasRightCounts || r.Verb == "delete-pool"), after
}

// writeKey has Consul's rules. It returns whether the write works, and if so its result.
func writeKey(s state, r *Request) (bool, state) {
	key, works := &s.keys[r.Key], true
	switch r.Verb {
	case "put":
	case "cas":
		works = key.Value == r.Expected
	case "txn":
		works, s.keys[1-r.Key].Value = key.Value == r.Expected, r.Value
	case "delete":
		key.Session = ""
	case "delete-cas":
		works, key.Session = key.Value == "" || key.Value == r.Expected, ""
	case "acquire":
		works, key.Session = key.Session == "" || key.Session == r.Session, r.Session
	case "release":
		works, key.Session = key.Session == r.Session, ""
	default:
		panic("unknown verb " + r.Verb)
	}
	key.Value = r.Value
	return works, s
}

// editPool is like writeKey. Reads of a pool may be old, so only the answers to edits show its state.
func editPool(s state, r *Request) (bool, state) {
	switch r.Verb {
	case "set-items":
		return true, state{hasPool: true, items: r.Items}
	case "add-items":
		s.items |= r.Items
	case "remove-items":
		s.items &^= r.Items
	case "delete-pool":
		return s.hasPool || r.Outcome == done, state{} // a pool that is being removed can be deleted again
	}
	return s.hasPool, s
}
