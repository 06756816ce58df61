package main

import (
	"maps"
	"sync"
	"time"

	"google.golang.org/grpc/status"
)

// tally counts the outcomes of requests.
type tally struct {
	mutex     sync.Mutex
	start     time.Time
	succeeded int
	errors    map[string]int
}

type tallyReport struct {
	Seconds   float64 `json:"seconds"`
	Succeeded int     `json:"succeeded"`
	// Errors has the number of failures with each message.
	Errors map[string]int `json:"errors"`
}

func newTally() *tally {
	return &tally{start: time.Now(), errors: map[string]int{}}
}

func (t *tally) add(err error) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if err == nil {
		t.succeeded++
	} else {
		t.errors[status.Convert(err).Message()]++
	}
}

func (t *tally) report() tallyReport {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	return tallyReport{time.Since(t.start).Seconds(), t.succeeded, maps.Clone(t.errors)}
}
