package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// bench/library/writers.ts is the same load on Kvorum's library, and has the same constants.
const (
	writerTimeout  = 5 * time.Second
	writerInterval = 10 * time.Millisecond
	writerWarmUp   = 50
)

// writers runs clients that each repeat a put until it succeeds, and then start the next one. It prints "ready" after
// the warm-up. When its standard input has ended and the last puts have succeeded, it prints the longest wait.
func writers(endpoints []string, clients int, key string) error {
	var over atomic.Bool
	var warm, done sync.WaitGroup
	var puts, failed atomic.Int64
	longest := make([]time.Duration, clients)
	for i := range clients {
		// These are etcdctl's keepalives. Without them, the client never leaves a frozen member.
		client, err := clientv3.New(clientv3.Config{
			Endpoints: endpoints, Logger: zap.NewNop(),
			DialKeepAliveTime: 2 * time.Second, DialKeepAliveTimeout: 6 * time.Second,
		})
		if err != nil {
			return err
		}
		defer client.Close()
		write := func() time.Duration {
			time.Sleep(writerInterval)
			start := time.Now()
			for putWithLeader(client, key) != nil {
				failed.Add(1)
				time.Sleep(writerInterval)
			}
			puts.Add(1)
			return time.Since(start)
		}
		warm.Add(1)
		done.Go(func() {
			for range writerWarmUp {
				write()
			}
			warm.Done()
			for !over.Load() {
				longest[i] = max(longest[i], write())
			}
		})
	}
	warm.Wait()
	fmt.Println("ready")
	io.Copy(io.Discard, os.Stdin)
	over.Store(true)
	done.Wait()
	fmt.Printf("Longest stall: %v secs. Puts: %d Failed: %d\n", slices.Max(longest).Seconds(), puts.Load(), failed.Load())
	return nil
}

// putWithLeader lets a member that has lost its leader reject the put, which would otherwise wait for its deadline.
func putWithLeader(client *clientv3.Client, key string) error {
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(context.Background()), writerTimeout)
	defer cancel()
	_, err := client.Put(ctx, key, "value")
	return err
}
