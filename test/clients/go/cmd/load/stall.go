package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// stall starts a put at a fixed rate, whatever has become of the earlier ones, so a put that a dead leader has lost
// does not prolong the stall. It prints "ready" after the first response, and in the end the longest time without one.
func stall(endpoints []string, rate int) error {
	pool, err := dialPool(endpoints, len(endpoints))
	if err != nil {
		return err
	}
	defer closePool(pool)
	if err := connectPool(pool); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var over atomic.Bool
	go func() {
		io.Copy(io.Discard, os.Stdin)
		over.Store(true)
	}()
	var mu sync.Mutex
	var last time.Time
	var longest time.Duration
	mark := func() {
		mu.Lock()
		defer mu.Unlock()
		if last.IsZero() {
			fmt.Println("ready")
		} else {
			longest = max(longest, time.Since(last))
		}
		last = time.Now()
	}
	ticker := time.NewTicker(time.Second / time.Duration(rate))
	defer ticker.Stop()
	for i := 0; !over.Load(); i++ {
		<-ticker.C
		go func() {
			request := &pb.PutRequest{Key: listedKey(i), Value: []byte("value")}
			if _, err := pb.NewKVClient(pool[i%len(pool)]).Put(ctx, request); err == nil {
				mark()
			}
		}()
	}
	// A stall that has not ended counts too.
	mark()
	mu.Lock()
	defer mu.Unlock()
	fmt.Printf("Longest stall: %v secs.\n", longest.Seconds())
	return nil
}
