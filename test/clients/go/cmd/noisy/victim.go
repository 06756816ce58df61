package main

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	requestTimeout = 5 * time.Second
	// verdictTimeout is how long the cluster may take to recover from the noise and say whether the lease exists.
	verdictTimeout = 2 * time.Minute
	reconnectPause = 100 * time.Millisecond
)

type victim struct {
	session
	options
	lease       int64
	isLeaseLost atomic.Bool
	outcomes    *tally
	mutex       sync.Mutex
	latencies   []time.Duration
}

type victimReport struct {
	tallyReport
	P50Ms       float64 `json:"p50Ms"`
	P99Ms       float64 `json:"p99Ms"`
	IsLeaseLost bool    `json:"isLeaseLost"`
}

func runVictim(s session, o options) error {
	v := &victim{session: s, options: o}
	if err := v.takeLock(); err != nil {
		return err
	}
	go v.renewForever()
	v.outcomes = newTally()
	stop := make(chan struct{})
	var requests sync.WaitGroup
	requests.Go(func() { v.sendUntil(stop, &requests) })
	reportUntilEOF(func() any { return v.report() })
	close(stop)
	requests.Wait()
	if err := v.checkLock(); err != nil {
		return err
	}
	printJSON(v.report())
	return nil
}

func (v *victim) lockKey() []byte {
	return fmt.Appendf(nil, "%slock/%x", v.prefix, v.lease)
}

func (v *victim) takeLock() error {
	granted, err := pb.NewLeaseClient(v.conn).LeaseGrant(v.ctx, &pb.LeaseGrantRequest{TTL: int64(v.ttl)})
	if err != nil {
		return err
	}
	v.lease = granted.ID
	_, err = v.kv.Put(v.ctx, &pb.PutRequest{Key: v.lockKey(), Lease: v.lease})
	return err
}

// checkLock finds a revocation that no renewal has reported yet.
func (v *victim) checkLock() error {
	ctx, cancel := context.WithTimeout(v.ctx, verdictTimeout)
	defer cancel()
	for {
		response, err := v.kv.Range(ctx, &pb.RangeRequest{Key: v.lockKey()})
		if err == nil {
			if response.Count == 0 {
				v.isLeaseLost.Store(true)
			}
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("the cluster did not recover: %w", err)
		}
		time.Sleep(reconnectPause)
	}
}

// renewForever renews after a third of the TTL, as etcd's client does, and replaces a stream that fails.
func (v *victim) renewForever() {
	for ; ; time.Sleep(reconnectPause) {
		stream, err := pb.NewLeaseClient(v.conn).LeaseKeepAlive(v.ctx)
		for err == nil {
			// If the stream has failed, Recv returns the cause.
			_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: v.lease})
			var response *pb.LeaseKeepAliveResponse
			if response, err = stream.Recv(); err != nil {
				break
			}
			if response.TTL <= 0 {
				v.isLeaseLost.Store(true)
				return
			}
			time.Sleep(time.Duration(v.ttl) * time.Second / 3)
		}
	}
}

// sendUntil is an open loop: a slow response delays no later request, and latency counts from when a request was due.
func (v *victim) sendUntil(stop <-chan struct{}, requests *sync.WaitGroup) {
	start := time.Now()
	for number := 0; ; number++ {
		due := start.Add(time.Duration(number) * time.Second / time.Duration(v.rate))
		select {
		case <-stop:
			return
		case <-time.After(time.Until(due)):
		}
		requests.Go(func() {
			v.outcomes.add(v.send(number))
			v.mutex.Lock()
			defer v.mutex.Unlock()
			v.latencies = append(v.latencies, time.Since(due))
		})
	}
}

// send alternates between a put and a linearizable get.
func (v *victim) send(number int) (err error) {
	ctx, cancel := context.WithTimeout(v.ctx, requestTimeout)
	defer cancel()
	key := []byte(v.prefix + "state")
	if number%2 == 0 {
		_, err = v.kv.Put(ctx, v.put(key))
	} else {
		_, err = v.kv.Range(ctx, &pb.RangeRequest{Key: key})
	}
	return err
}

func (v *victim) report() victimReport {
	v.mutex.Lock()
	defer v.mutex.Unlock()
	slices.Sort(v.latencies)
	quantileMs := func(fraction float64) float64 {
		if len(v.latencies) == 0 {
			return 0
		}
		rank := int(math.Ceil(fraction * float64(len(v.latencies))))
		return v.latencies[rank-1].Seconds() * 1000
	}
	return victimReport{v.outcomes.report(), quantileMs(0.5), quantileMs(0.99), v.isLeaseLost.Load()}
}
