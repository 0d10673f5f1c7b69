package main

import (
	"errors"
	"strconv"
	"testing"
	"time"
)

func write(verb, value, outcome string, call, end int64) *Request {
	return &Request{Verb: verb, Value: value, Session: value, Outcome: outcome, Call: call, Return: end}
}

func read(value string, at int64) *Request {
	return &Request{Verb: "get", Seen: [2]Key{{Value: value}}, Outcome: done, Call: at, Return: at + 1}
}

func edit(verb, outcome string, added, removed int, call, end int64) *Request {
	return &Request{Group: "pool", Verb: verb, Items: 1, Added: added, Removed: removed, Outcome: outcome, Call: call, Return: end}
}

func TestVerdicts(t *testing.T) {
	a, b := write("put", "a", done, 0, 1), write("put", "b", unknown, 2, 3)
	rewritten := read("a", 4)
	rewritten.Indexes[0] = 7
	create := func(at int64) *Request { return edit("set-items", done, 1, 0, at, at+1) }
	add := func(at int64) *Request { return edit("add-items", done, 1, 0, at, at+1) }
	deletion := edit("delete-pool", unknown, 0, 0, 2, 9)
	for name, it := range map[string]struct {
		want    error
		history []*Request
	}{
		"an unknown write never happens": {nil, []*Request{a, b, read("a", 4)}},
		"an unknown write happens late":  {nil, []*Request{a, b, read("a", 4), read("b", 6)}},
		"an unknown write is undone":     {errIllegal, []*Request{a, b, read("b", 4), read("a", 6)}},
		"a write is lost":                {errIllegal, []*Request{a, read("", 2)}},
		"a write has two indexes":        {errIllegal, []*Request{a, read("a", 2), rewritten}},
		"a refused write is seen":        {errIllegal, []*Request{a, write("cas", "b", refused, 2, 3), read("b", 4)}},
		"a key has two holders":          {errIllegal, []*Request{write("acquire", "a", done, 0, 1), write("acquire", "b", done, 2, 3)}},
		"a key is deleted twice":         {errIllegal, []*Request{a, write("delete", "", done, 2, 9), read("", 3), write("put", "b", done, 5, 6), read("", 10)}},
		"a pool is deleted once":         {nil, []*Request{a, read("a", 2), create(0), deletion, create(4)}},
		"a pool is deleted twice":        {errIllegal, []*Request{create(0), deletion, create(4), edit("add-items", refused, 0, 0, 10, 11)}},
		"an item is removed twice":       {errIllegal, []*Request{create(0), edit("remove-items", done, 0, 1, 2, 9), add(4), add(10)}},
		"nothing is read":                {errUndecided, []*Request{a}},
	} {
		if err := check(it.history, time.Minute, t.TempDir()+"/drawing"); !errors.Is(err, it.want) {
			t.Errorf("%s: got %v, want %v", name, err, it.want)
		}
	}
}

func TestAnUnfinishedSearchIsUndecided(t *testing.T) {
	history := []*Request{read("never written", 2)}
	for i := range 60 {
		history = append(history, write("put", strconv.Itoa(i), unknown, 0, 1))
	}
	if err := check(history, 10*time.Millisecond, ""); !errors.Is(err, errUndecided) {
		t.Errorf("got %v", err)
	}
}
