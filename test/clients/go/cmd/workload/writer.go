package main

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

type writeLoad struct {
	Prefix                                             string
	Keys, KeyBytes, ValueBytes, PutsPerTxn, IntervalMs int
	// IsEndless overwrites the keys until the writer is stopped. Otherwise each is written once.
	IsEndless bool
}

// startWriter returns a function that stops an endless writer, and waits for all transactions.
func (a *application) startWriter(text string) (finish func(), err error) {
	var load writeLoad
	if err = json.Unmarshal([]byte(text), &load); err != nil {
		return nil, err
	}
	if a.client, err = a.connect(); err != nil {
		return nil, err
	}
	var isStopped atomic.Bool
	var running sync.WaitGroup
	running.Go(func() {
		for next := 0; load.IsEndless && !isStopped.Load() || !load.IsEndless && next < load.Keys; {
			puts := make([]clientv3.Op, load.PutsPerTxn)
			for i := range puts {
				key := fmt.Sprintf("%s%-*d", load.Prefix, load.KeyBytes, next%load.Keys)
				puts[i] = clientv3.OpPut(key, randomText(load.ValueBytes))
				next++
			}
			if load.IsEndless {
				// Independent clients do not wait for each other, so a member that applies too slowly causes timeouts.
				running.Go(func() { a.commit(puts) })
			} else {
				a.commit(puts)
			}
			time.Sleep(time.Duration(load.IntervalMs) * time.Millisecond)
		}
	})
	return func() {
		isStopped.Store(true)
		running.Wait()
	}, nil
}

func (a *application) commit(puts []clientv3.Op) {
	ctx, cancel := a.requestContext()
	defer cancel()
	if _, err := a.client.Txn(ctx).Then(puts...).Commit(); err != nil {
		a.recordError("txn", err)
		return
	}
	a.writes.Add(1)
}

// randomText cannot be compressed.
func randomText(length int) string {
	bytes := make([]byte, length)
	_, _ = rand.Read(bytes)
	return string(bytes)
}
