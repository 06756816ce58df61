package main

import (
	"encoding/json"
	"io"
	"math"

	"github.com/anishathalye/porcupine"
)

// readHistory decodes the operations that test/linearizability/workload.ts has recorded.
func readHistory(input io.Reader) (history []porcupine.Operation) {
	var records []struct {
		Key, Value, Expected, Previous, Outcome string
		IsDelete                                bool
		Call, Return                            int64
	}
	if err := json.NewDecoder(input).Decode(&records); err != nil {
		panic(err)
	}
	for _, r := range records {
		if r.Outcome == "failed" {
			continue
		}
		in := request{key: r.Key, value: r.Value, expected: r.Expected, isSwap: r.Expected != "", isDelete: r.IsDelete}
		out := response{previous: r.Previous, isUnknown: r.Outcome == "unknown"}
		if out.isUnknown {
			r.Return = math.MaxInt64
		}
		history = append(history, porcupine.Operation{Input: in, Call: r.Call, Output: out, Return: r.Return})
	}
	return history
}
