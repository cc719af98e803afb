// Checks a recorded history of KV v2 requests for linearizability.
//
//	checker HISTORY.json PICTURE.html
//
// Prints Ok, Illegal or Unknown (the search timed out). For Illegal it also writes the picture.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"math"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

// One request with its answer; see test/support/consistency/history.ts.
type request struct {
	Client  int
	Key     string
	Kind    string
	Outcome string
	Value   string
	Expect  int
	Version int
	Call    int64
	Return  int64
}

// The newest version of a secret. Version 0 means that it does not exist.
type secret struct {
	value   string
	version int
}

type versionOfKey struct {
	key     string
	version int
}

func modelFor(history []request) porcupine.Model {
	seen := map[versionOfKey]string{}
	for _, r := range history {
		if r.Outcome == "ok" {
			seen[versionOfKey{r.Key, r.Version}] = r.Value
		}
	}
	return porcupine.Model{
		Partition: byKey,
		Init:      func() any { return secret{} },
		Step: func(state, input, _ any) (bool, any) {
			now, r := state.(secret), input.(request)
			next := secret{r.Value, now.version + 1}
			switch {
			case r.Kind == "read":
				return now == secret{r.Value, r.Version}, now
			case r.Kind == "cas" && r.Expect != now.version:
				return r.Outcome != "ok", now
			case r.Outcome == "unknown":
				// It cannot have created a version that a client saw with another value. This only shortens the search.
				value, isSeen := seen[versionOfKey{r.Key, next.version}]
				return !isSeen || value == r.Value, next
			default:
				return r.Outcome == "ok" && r.Version == next.version, next
			}
		},
		DescribeOperation: func(input, _ any) string {
			r := input.(request)
			return fmt.Sprintf("%s %s: %s, version %d", r.Kind, r.Value, r.Outcome, r.Version)
		},
	}
}

func byKey(operations []porcupine.Operation) (parts [][]porcupine.Operation) {
	keys := map[string][]porcupine.Operation{}
	for _, operation := range operations {
		key := operation.Input.(request).Key
		keys[key] = append(keys[key], operation)
	}
	for _, part := range keys {
		parts = append(parts, part)
	}
	return parts
}

func main() {
	var history []request
	text, err := os.ReadFile(os.Args[1])
	if err == nil {
		err = json.Unmarshal(text, &history)
	}
	if err != nil {
		log.Fatal(err)
	}
	operations := make([]porcupine.Operation, len(history))
	for i, r := range history {
		operations[i] = porcupine.Operation{ClientId: r.Client, Input: r, Call: r.Call, Return: r.Return}
		// It may take effect at any later time. Last of all is the same as never.
		if r.Outcome == "unknown" {
			operations[i].Return = math.MaxInt64
		}
	}
	model := modelFor(history)
	result, info := porcupine.CheckOperationsVerbose(model, operations, time.Minute)
	fmt.Println(result)
	if result == porcupine.Illegal {
		if err := porcupine.VisualizePath(model, info, os.Args[2]); err != nil {
			log.Fatal(err)
		}
	}
}
