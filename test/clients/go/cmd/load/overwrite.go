package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/credentials"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// overwriteLoad overwrites random listed keys, while watchers receive every put and old revisions are compacted.
type overwriteLoad struct {
	endpoints                      []string
	conns, clients, watchers, keys int
	values                         valueSpec
	// Compactions are scheduled by revision instead of by time, so that the work per put does not depend on
	// the server's speed, and so that one run continues the schedule of the previous one.
	compactEvery, retain int64
	// Compaction requires the root role.
	root credentials.TransportCredentials
	// Requests a second. With 0, each client sends its next request as soon as it has a response.
	rate  int
	reads bool

	compactor   pb.KVClient
	compactions sync.WaitGroup
	next        atomic.Int64
	bytesPut    atomic.Int64
	took        []time.Duration
	start       time.Time
}

// run reports the time until every watcher has received every put. It returns when the compactions have finished.
func (l *overwriteLoad) run(total int) error {
	pool, err := dialPool(l.endpoints, l.conns)
	if err != nil {
		return err
	}
	defer closePool(pool)
	rootConn, err := dialAs(l.root, l.endpoints[0])
	if err != nil {
		return err
	}
	defer rootConn.Close()
	l.compactor = pb.NewKVClient(rootConn)
	streams, err := l.watch()
	if err != nil {
		return err
	}
	l.took = make([]time.Duration, total)
	// An error ends the process, because the watchers would otherwise wait forever for the missing puts.
	var wg sync.WaitGroup
	puts := total
	if l.reads {
		puts = (total + 1) / 2
	}
	if err := connectPool(pool); err != nil {
		return err
	}
	l.start = time.Now()
	for _, stream := range streams {
		wg.Go(func() { fatal(stream.receive(puts)) })
	}
	for i := range l.clients {
		wg.Go(func() { fatal(l.send(pb.NewKVClient(pool[i%len(pool)]))) })
	}
	wg.Wait()
	elapsed := time.Since(l.start)
	l.compactions.Wait()
	report(elapsed, total, l.took)
	fmt.Printf("  Bytes put: %d\n", l.bytesPut.Load())
	return nil
}

// watch spreads watchers of all listed keys over the endpoints.
func (l *overwriteLoad) watch() ([]*watchStream, error) {
	all := &pb.WatchCreateRequest{Key: []byte(listed), RangeEnd: prefixEnd([]byte(listed))}
	streams := make([]*watchStream, l.watchers)
	return streams, inParallel(l.watchers, func(i int) (err error) {
		if streams[i], err = openWatchStream(l.endpoints[i%len(l.endpoints)]); err != nil {
			return err
		}
		return streams[i].create([]*pb.WatchCreateRequest{all})
	})
}

func (l *overwriteLoad) send(kv pb.KVClient) error {
	generator := l.values.newGenerator()
	for at := int(l.next.Add(1)) - 1; at < len(l.took); at = int(l.next.Add(1)) - 1 {
		key := rand.IntN(l.keys)
		request := &pb.PutRequest{Key: listedKey(key), Value: generator.next(key)}
		begin := l.waitUntilDue(at)
		var err error
		if l.reads && at%2 == 1 {
			_, err = kv.Range(context.Background(), &pb.RangeRequest{Key: request.Key})
		} else {
			err = l.put(kv, request)
		}
		if err != nil {
			return err
		}
		l.took[at] = time.Since(begin)
	}
	return nil
}

// waitUntilDue returns the time from which a request's latency counts. A request that is late because all clients were
// busy counts from when it was due. Otherwise the imprecision of the sleep, up to a millisecond, is left out.
func (l *overwriteLoad) waitUntilDue(at int) time.Time {
	if l.rate > 0 {
		due := l.start.Add(time.Duration(at) * time.Second / time.Duration(l.rate))
		if time.Now().After(due) {
			return due
		}
		time.Sleep(time.Until(due))
	}
	return time.Now()
}

func (l *overwriteLoad) put(kv pb.KVClient, request *pb.PutRequest) error {
	response, err := kv.Put(context.Background(), request)
	if err != nil {
		return err
	}
	l.bytesPut.Add(int64(len(request.Key) + len(request.Value)))
	revision := response.Header.Revision
	if l.compactEvery > 0 && revision%l.compactEvery == 0 && revision > l.retain {
		l.compactions.Go(func() { fatal(l.compact(revision - l.retain)) })
	}
	return nil
}

func (l *overwriteLoad) compact(revision int64) error {
	request := &pb.CompactionRequest{Revision: revision, Physical: true}
	if _, err := l.compactor.Compact(context.Background(), request); err != nil {
		return fmt.Errorf("compaction to revision %d: %w", revision, err)
	}
	return nil
}
