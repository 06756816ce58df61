package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	// retryPause keeps a client whose requests fail at once from taking a whole CPU of the shared host.
	retryPause = 10 * time.Millisecond
	// grantedTTL exceeds a run, so that the row measures grants and not expiries.
	grantedTTL = 3600
	sortedKeys = 10
)

// noises has one operation of each kind of noise.
var noises = map[string]func(session, options) error{
	"read-txn": func(s session, o options) error {
		return txn(s, &pb.TxnRequest{Success: rangeOps(o, o.ranges)})
	},
	"write-txn": func(s session, o options) error {
		put := putOp(o.put([]byte(o.prefix + "written")))
		return txn(s, &pb.TxnRequest{Success: append(rangeOps(o, o.ranges-1), put)})
	},
	"compare-txn": compareRanges,
	"put": func(s session, o options) error {
		key, _ := o.span(1)
		_, err := s.kv.Put(s.ctx, o.put(key), undecoded)
		return err
	},
	"delete": deleteAndRefill,
	"list": func(s session, o options) error {
		return readAll(s, o, &pb.RangeRequest{})
	},
	"sorted": func(s session, o options) error {
		request := &pb.RangeRequest{SortTarget: pb.RangeRequest_VALUE, SortOrder: pb.RangeRequest_DESCEND, Limit: sortedKeys}
		return readAll(s, o, request)
	},
	"count": func(s session, o options) error {
		return readAll(s, o, &pb.RangeRequest{CountOnly: true})
	},
	"watch": replayHistory,
	"login": func(s session, o options) error {
		_, err := login(s.conn, o)
		return err
	},
	"grant": func(s session, _ options) error {
		_, err := pb.NewLeaseClient(s.conn).LeaseGrant(s.ctx, &pb.LeaseGrantRequest{TTL: grantedTTL}, undecoded)
		return err
	},
}

func txn(s session, request *pb.TxnRequest) error {
	_, err := s.kv.Txn(s.ctx, request, undecoded)
	return err
}

func rangeOps(o options, count int) []*pb.RequestOp {
	ops := make([]*pb.RequestOp, count)
	for i := range ops {
		key, end := o.span(o.rangeKeys)
		ops[i] = &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: key, RangeEnd: end}}}
	}
	return ops
}

// compareRanges guards a put with comparisons that all hold, so that every member evaluates each of them in full.
func compareRanges(s session, o options) error {
	request := &pb.TxnRequest{Success: []*pb.RequestOp{putOp(o.put([]byte(o.prefix + "written")))}}
	for range o.ranges {
		key, end := o.span(o.rangeKeys)
		request.Compare = append(request.Compare, &pb.Compare{
			Key: key, RangeEnd: end, Target: pb.Compare_VERSION, Result: pb.Compare_GREATER,
			TargetUnion: &pb.Compare_Version{Version: 0},
		})
	}
	return txn(s, request)
}

func readAll(s session, o options, request *pb.RangeRequest) error {
	request.Key, request.RangeEnd = o.allKeys()
	_, err := s.kv.Range(s.ctx, request, undecoded)
	return err
}

func deleteAndRefill(s session, o options) error {
	key, end := o.allKeys()
	if _, err := s.kv.DeleteRange(s.ctx, &pb.DeleteRangeRequest{Key: key, RangeEnd: end, PrevKv: true}, undecoded); err != nil {
		return err
	}
	return fill(s, o)
}

// replayHistory watches all keys from the first revision, until it has received as many events as there are keys.
func replayHistory(s session, o options) error {
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	stream, err := pb.NewWatchClient(s.conn).Watch(ctx, undecoded)
	if err != nil {
		return err
	}
	key, end := o.allKeys()
	create := &pb.WatchCreateRequest{Key: key, RangeEnd: end, StartRevision: 1}
	// If the stream has failed, RecvMsg returns the cause.
	_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
	for summary := (watchSummary{}); summary.events < o.keys; {
		if err := stream.RecvMsg(&summary); err != nil {
			return err
		}
		if summary.canceled {
			return errors.New("watch canceled: " + summary.reason)
		}
	}
	return nil
}

// runNoise abandons the operations that are in flight when its standard input ends.
func runNoise(name string, sessions []session, o options) error {
	operation, exists := noises[name]
	if !exists {
		return fmt.Errorf("unknown noise %q", name)
	}
	outcomes := newTally()
	for client := range o.clients {
		go func() {
			for {
				err := operation(sessions[client%len(sessions)], o)
				outcomes.add(err)
				if err != nil {
					time.Sleep(retryPause + rand.N(retryPause))
				}
			}
		}()
	}
	reportUntilEOF(func() any { return outcomes.report() })
	printJSON(outcomes.report())
	return nil
}
