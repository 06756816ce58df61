package main

import (
	"fmt"
	"math/rand/v2"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	fillTxnKeys = 128
	fillClients = 8
)

func (o options) key(number int) []byte {
	return fmt.Appendf(nil, "%skeys/%09d", o.prefix, number)
}

// span returns the bounds of count keys at a random position.
func (o options) span(count int) (key, end []byte) {
	first := rand.IntN(max(o.keys-count, 0) + 1)
	return o.key(first), o.key(first + count)
}

func (o options) allKeys() (key, end []byte) {
	return o.span(o.keys)
}

func (o options) put(key []byte) *pb.PutRequest {
	value := make([]byte, o.valueBytes)
	for i := range value {
		value[i] = byte('a' + rand.IntN(26))
	}
	return &pb.PutRequest{Key: key, Value: value}
}

func putOp(request *pb.PutRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: request}}
}

func fill(s session, o options) error {
	failures := make([]error, fillClients)
	var group sync.WaitGroup
	for client := range fillClients {
		group.Go(func() {
			for first := client * fillTxnKeys; first < o.keys && failures[client] == nil; first += fillClients * fillTxnKeys {
				var txn pb.TxnRequest
				for number := first; number < min(first+fillTxnKeys, o.keys); number++ {
					txn.Success = append(txn.Success, putOp(o.put(o.key(number))))
				}
				_, failures[client] = s.kv.Txn(s.ctx, &txn, undecoded)
			}
		})
	}
	group.Wait()
	for _, err := range failures {
		if err != nil {
			return err
		}
	}
	return nil
}
