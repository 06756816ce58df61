package main

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	putsPerWatchedKey = 10
	renewalsPerLease  = 5
)

// timeEach calls do for each number below total, on this many goroutines, and returns how long each call took.
func timeEach(goroutines, total int, do func(int) error) ([]time.Duration, error) {
	var next atomic.Int64
	took := make([]time.Duration, total)
	return took, inParallel(goroutines, func(int) error {
		for at := int(next.Add(1)) - 1; at < total; at = int(next.Add(1)) - 1 {
			begin := time.Now()
			if err := do(at); err != nil {
				return err
			}
			took[at] = time.Since(begin)
		}
		return nil
	})
}

// connectAll retries failed connection attempts, as etcd's client does, so they show in the latencies.
func connectAll(endpoint string, total int) error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	start := time.Now()
	took, err := timeEach(total, total, func(int) error {
		conn, err := dial(endpoint)
		if err != nil {
			return err
		}
		_, err = pb.NewKVClient(conn).Range(ctx, &pb.RangeRequest{Key: watchedKey(0)}, grpc.WaitForReady(true))
		return err
	})
	if err != nil {
		return err
	}
	report(time.Since(start), total, took)
	return nil
}

// watchMany reports the watchers, with the latencies of the puts.
func watchMany(endpoint string, conns, clients, watchers, keys int) error {
	start := time.Now()
	// Consecutive watchers are on different streams, so each stream watches many keys.
	streams, err := openWatchers(endpoint, conns, watchers, func(i int) *pb.WatchCreateRequest {
		return watchKey(watchedKey((i + i/conns) % keys))
	})
	if err != nil {
		return err
	}
	conn, err := dial(endpoint)
	if err != nil {
		return err
	}
	kv := pb.NewKVClient(conn)
	var took []time.Duration
	err = inParallel(conns+1, func(i int) (err error) {
		if i < conns {
			return streams[i].receive(putsPerWatchedKey * streams[i].watchers)
		}
		took, err = timeEach(clients, putsPerWatchedKey*keys, func(at int) error {
			_, err := kv.Put(context.Background(), &pb.PutRequest{Key: watchedKey(at % keys), Value: []byte("data")})
			return err
		})
		// The streams would wait forever for the missing events.
		fatal(err)
		return nil
	})
	if err != nil {
		return err
	}
	report(time.Since(start), watchers, took)
	return nil
}

// renewMany reports the leases, with the latencies of the grants.
func renewMany(endpoint string, conns, clients, total int) error {
	pool, err := dialPool([]string{endpoint}, conns)
	if err != nil {
		return err
	}
	ctx := context.Background()
	start := time.Now()
	ids := make([]int64, total)
	took := make([]time.Duration, total)
	_, err = timeEach(clients, total, func(at int) error {
		conn, begin := pool[at%conns], time.Now()
		lease, err := pb.NewLeaseClient(conn).LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 600})
		if err != nil {
			return err
		}
		ids[at], took[at] = lease.ID, time.Since(begin)
		_, err = pb.NewKVClient(conn).Put(ctx, &pb.PutRequest{Key: watchedKey(at), Value: []byte("data"), Lease: lease.ID})
		return err
	})
	if err != nil {
		return err
	}
	err = inParallel(conns, func(i int) error { return renew(pool[i], ids[i*total/conns:(i+1)*total/conns]) })
	if err != nil {
		return err
	}
	_, err = timeEach(clients, total, func(at int) error {
		_, err := pb.NewLeaseClient(pool[at%conns]).LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: ids[at]})
		return err
	})
	if err != nil {
		return err
	}
	report(time.Since(start), total, took)
	return nil
}

// renew sends the renewals of all leases together on one stream, as etcd's client does.
func renew(conn *grpc.ClientConn, ids []int64) error {
	stream, err := pb.NewLeaseClient(conn).LeaseKeepAlive(context.Background())
	if err != nil {
		return err
	}
	go func() {
		for range renewalsPerLease {
			for _, id := range ids {
				fatal(stream.Send(&pb.LeaseKeepAliveRequest{ID: id}))
			}
		}
	}()
	for range renewalsPerLease * len(ids) {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		if response.TTL <= 0 {
			return fmt.Errorf("lease %x has expired", response.ID)
		}
	}
	return nil
}
