// Checker asks Porcupine whether a history of requests is linearizable. It exits with 0 only if that is proven.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

var (
	errIllegal   = errors.New("not linearizable")
	errUndecided = errors.New("undecided")
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: checker HISTORY.json")
	}
	var history []*Request
	text, err := os.ReadFile(os.Args[1])
	if err == nil {
		err = json.Unmarshal(text, &history)
	}
	if err == nil {
		err = check(history, time.Minute, os.Args[1]+".html")
	}
	if err != nil {
		log.Fatal(err)
	}
}

// check searches each group for at most limit. It draws the first illegal one into a file.
func check(history []*Request, limit time.Duration, drawing string) error {
	if err := checkIndexes(history); err != nil {
		return err
	}
	groups := byGroup(history)
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		switch verdict, search := porcupine.CheckOperationsVerbose(model, groups[name], limit); verdict {
		case porcupine.Illegal:
			return errors.Join(fmt.Errorf("%w: %s, see %s", errIllegal, name, drawing), porcupine.VisualizePath(model, search, drawing))
		case porcupine.Unknown:
			return fmt.Errorf("%w: %s, after %v", errUndecided, name, limit)
		}
	}
	if !slices.ContainsFunc(history, func(r *Request) bool { return r.Seen != [2]Key{} }) {
		return fmt.Errorf("%w: no strong read has seen a write", errUndecided)
	}
	return nil
}

func byGroup(history []*Request) map[string][]porcupine.Operation {
	var end int64
	for _, r := range history {
		end = max(end, r.Return+1)
	}
	groups := map[string][]porcupine.Operation{}
	for _, r := range history {
		operation := porcupine.Operation{ClientId: r.Client, Input: r, Call: r.Call, Return: r.Return}
		if r.Outcome == unknown {
			operation.Return = end // an effect after the last read is as good as none
		}
		groups[r.Group] = append(groups[r.Group], operation)
	}
	return groups
}

// checkIndexes finds a write that was applied twice in a row, which the values alone don't show.
func checkIndexes(history []*Request) error {
	indexes := map[string]uint64{}
	for _, r := range history {
		for i, key := range r.Seen {
			if first, isKnown := indexes[key.Value]; isKnown && first != r.Indexes[i] {
				return fmt.Errorf("%w: the value %s of %s was written with the indexes %d and %d", errIllegal, key.Value, r.Group, first, r.Indexes[i])
			}
			indexes[key.Value] = r.Indexes[i]
		}
	}
	return nil
}
