package main

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// watchListed watches all listed keys with their previous values, as kube-apiserver does.
func watchListed(endpoint string, startRevision int64) (*watchStream, error) {
	stream, err := openWatchStream(endpoint)
	if err != nil {
		return nil, err
	}
	all := []byte(listed)
	request := &pb.WatchCreateRequest{Key: all, RangeEnd: prefixEnd(all), PrevKv: true, StartRevision: startRevision}
	return stream, stream.create([]*pb.WatchCreateRequest{request})
}

// receiveUpdates requires exactly this number of events, each with a previous value.
func (s *watchStream) receiveUpdates(events int) error {
	if err := s.receive(events); err != nil {
		return err
	}
	if s.events != events || s.prevKvs != events {
		return fmt.Errorf("%d events and %d previous values instead of %d", s.events, s.prevKvs, events)
	}
	return nil
}

func currentRevision(kv pb.KVClient) (int64, error) {
	response, err := kv.Range(context.Background(), &pb.RangeRequest{Key: []byte(listed)})
	return response.GetHeader().GetRevision(), err
}

// withKV runs a load on one connection.
func withKV(endpoint string, run func(pb.KVClient) error) error {
	conn, err := dial(endpoint)
	if err != nil {
		return err
	}
	defer conn.Close()
	return run(pb.NewKVClient(conn))
}

// updateRandomKeys updates listed keys conditionally, while a watcher receives every update.
func updateRandomKeys(endpoint string, clients, keys, total int, values valueSpec) error {
	stream, err := watchListed(endpoint, 0)
	if err != nil {
		return err
	}
	return withKV(endpoint, func(kv pb.KVClient) error {
		versions := make([]atomic.Int64, keys)
		took := make([]time.Duration, total)
		var next atomic.Int64
		var wg sync.WaitGroup
		start := time.Now()
		// An error ends the process, because the watcher would otherwise wait forever for the missing updates.
		for range clients {
			wg.Go(func() {
				generator := values.newGenerator()
				for at := int(next.Add(1)) - 1; at < total; at = int(next.Add(1)) - 1 {
					key := rand.IntN(keys)
					put := &pb.PutRequest{Key: listedKey(key), Value: generator.next(key)}
					begin := time.Now()
					fatal(putIfUnchanged(kv, put, &versions[key]))
					took[at] = time.Since(begin)
				}
			})
		}
		if err := stream.receiveUpdates(total); err != nil {
			return err
		}
		wg.Wait()
		report(time.Since(start), total, took)
		return nil
	})
}

// putIfUnchanged retries until the put succeeds. It compares the version, which is 1 after a fill, so that the load
// does not have to list the keys first.
func putIfUnchanged(kv pb.KVClient, put *pb.PutRequest, known *atomic.Int64) error {
	get := &pb.RangeRequest{Key: put.Key}
	for version := max(1, known.Load()); ; {
		unchanged := &pb.Compare{
			Key: put.Key, Target: pb.Compare_VERSION, TargetUnion: &pb.Compare_Version{Version: version},
		}
		response, err := kv.Txn(context.Background(), &pb.TxnRequest{
			Compare: []*pb.Compare{unchanged},
			Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: put}}},
			Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: get}}},
		})
		if err != nil {
			return err
		}
		if response.Succeeded {
			known.Store(version + 1)
			return nil
		}
		found := response.Responses[0].GetResponseRange().Kvs
		if len(found) == 0 {
			return fmt.Errorf("the key %s is missing", put.Key)
		}
		version = found[0].Version
	}
}

// catchUp watches the latest revisions, each of which must be one update of a listed key.
func catchUp(endpoint string, revisions int) error {
	return withKV(endpoint, func(kv pb.KVClient) error {
		current, err := currentRevision(kv)
		if err != nil {
			return err
		}
		start := time.Now()
		stream, err := watchListed(endpoint, current-int64(revisions)+1)
		if err != nil {
			return err
		}
		if err := stream.receiveUpdates(revisions); err != nil {
			return err
		}
		report(time.Since(start), revisions, []time.Duration{time.Since(start)})
		return nil
	})
}

// compactAll compacts physically up to the current revision.
func compactAll(kv pb.KVClient) error {
	current, err := currentRevision(kv)
	if err != nil {
		return err
	}
	start := time.Now()
	request := &pb.CompactionRequest{Revision: current, Physical: true}
	if _, err := kv.Compact(context.Background(), request); err != nil {
		return err
	}
	report(time.Since(start), 1, []time.Duration{time.Since(start)})
	return nil
}

// slowestPut prints "ready" after a warm-up. It then starts puts at a fixed rate until its standard input ends, and
// prints the highest latency in seconds.
func slowestPut(endpoint string, rate, warmUp int) error {
	return withKV(endpoint, func(kv pb.KVClient) error {
		put := func() {
			_, err := kv.Put(context.Background(), &pb.PutRequest{Key: []byte("probe"), Value: []byte("value")})
			fatal(err)
		}
		for range warmUp {
			put()
		}
		fmt.Println("ready")
		var over atomic.Bool
		go func() {
			io.Copy(io.Discard, os.Stdin)
			over.Store(true)
		}()
		var mu sync.Mutex
		var wg sync.WaitGroup
		var took []time.Duration
		for range time.Tick(time.Second / time.Duration(rate)) {
			wg.Go(func() {
				begin := time.Now()
				put()
				mu.Lock()
				defer mu.Unlock()
				took = append(took, time.Since(begin))
			})
			if over.Load() {
				break
			}
		}
		wg.Wait()
		fmt.Println(slices.Max(took).Seconds())
		return nil
	})
}
