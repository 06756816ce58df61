package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// The keys of the lists, as Kubernetes names them, in so many namespaces.
const (
	listed       = "/registry/pods/"
	listedSpaces = 50
)

func listedKey(i int) []byte {
	return fmt.Appendf(nil, "%sspace-%02d/pod-%07d", listed, i%listedSpaces, i)
}

// fill puts each of the listed keys once.
func fill(endpoint string, clients, keys, txnOps int, values valueSpec) error {
	conn, err := dial(endpoint)
	if err != nil {
		return err
	}
	defer conn.Close()
	kv := pb.NewKVClient(conn)
	var next atomic.Int64
	took := make([]time.Duration, (keys+txnOps-1)/txnOps)
	start := time.Now()
	err = inParallel(clients, func(int) error {
		generator := values.newGenerator()
		for i := int(next.Add(1)) - 1; i < len(took); i = int(next.Add(1)) - 1 {
			begin := time.Now()
			if err := putListed(kv, generator, i*txnOps, min(keys, (i+1)*txnOps)); err != nil {
				return err
			}
			took[i] = time.Since(begin)
		}
		return nil
	})
	if err != nil {
		return err
	}
	report(time.Since(start), keys, took)
	return nil
}

// putListed puts the listed keys from first up to end in one request.
func putListed(kv pb.KVClient, generator *valueGenerator, first, end int) (err error) {
	var puts []*pb.RequestOp
	for i := first; i < end; i++ {
		put := &pb.PutRequest{Key: listedKey(i), Value: bytes.Clone(generator.next(i))}
		puts = append(puts, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
	}
	if len(puts) == 1 {
		_, err = kv.Put(context.Background(), puts[0].GetRequestPut())
	} else {
		_, err = kv.Txn(context.Background(), &pb.TxnRequest{Success: puts})
	}
	return err
}

// rangeResponse has the parts of a RangeResponse that the load needs.
type rangeResponse struct {
	keys     int
	bytes    int
	more     bool
	revision int64
	lastKey  []byte
}

// rangeCodec reads ranges in their wire form and creates no objects for their keys, as `watchCodec` does.
// Responses of a stream have the field of their RangeResponse around them.
type rangeCodec struct{ isStream bool }

func (rangeCodec) Name() string { return "proto" }

func (rangeCodec) Marshal(message any) (mem.BufferSlice, error) {
	return encoding.GetCodecV2("proto").Marshal(message)
}

func (codec rangeCodec) Unmarshal(data mem.BufferSlice, message any) error {
	response := message.(*rangeResponse)
	buffer := data.MaterializeToBuffer(mem.DefaultBufferPool())
	defer buffer.Free()
	response.bytes += buffer.Len()
	if !codec.isStream {
		return response.read(buffer.ReadOnlyData())
	}
	return eachField(buffer.ReadOnlyData(), func(_ protowire.Number, _ uint64, bytes []byte) error {
		return response.read(bytes)
	})
}

func (r *rangeResponse) read(message []byte) error {
	var last []byte
	err := eachField(message, func(field protowire.Number, number uint64, bytes []byte) error {
		switch field {
		case 1:
			return eachField(bytes, func(field protowire.Number, number uint64, _ []byte) error {
				if field == 3 {
					r.revision = int64(number)
				}
				return nil
			})
		case 2:
			r.keys++
			last = bytes
		case 3:
			r.more = number != 0
		}
		return nil
	})
	if err != nil || last == nil {
		return err
	}
	return eachField(last, func(field protowire.Number, _ uint64, bytes []byte) error {
		if field == 1 {
			r.lastKey = append(r.lastKey[:0], bytes...)
		}
		return nil
	})
}

// prefixEnd returns the first key behind those with the prefix, whose last byte is not 255.
func prefixEnd(prefix []byte) []byte {
	end := bytes.Clone(prefix)
	end[len(end)-1]++
	return end
}

// list reads all listed keys by one stream, or by pages of so many keys.
func list(conn *grpc.ClientConn, page int) (rangeResponse, error) {
	all := []byte(listed)
	request := &pb.RangeRequest{Key: all, RangeEnd: prefixEnd(all), Limit: int64(page)}
	if page > 0 {
		return listPages(conn, request)
	}
	return listStream(conn, request)
}

func listStream(conn *grpc.ClientConn, request *pb.RangeRequest) (rangeResponse, error) {
	var response rangeResponse
	description := &grpc.StreamDesc{ServerStreams: true}
	options := []grpc.CallOption{
		grpc.ForceCodecV2(rangeCodec{isStream: true}), grpc.MaxCallRecvMsgSize(math.MaxInt32),
	}
	stream, err := conn.NewStream(
		context.Background(), description, pb.KV_RangeStream_FullMethodName, options...,
	)
	if err != nil {
		return response, err
	}
	if err := stream.SendMsg(request); err != nil {
		return response, err
	}
	if err := stream.CloseSend(); err != nil {
		return response, err
	}
	for err == nil {
		err = stream.RecvMsg(&response)
	}
	if !errors.Is(err, io.EOF) {
		return response, err
	}
	return response, nil
}

func listPage(conn *grpc.ClientConn, request *pb.RangeRequest, response *rangeResponse) error {
	options := []grpc.CallOption{grpc.ForceCodecV2(rangeCodec{}), grpc.MaxCallRecvMsgSize(math.MaxInt32)}
	response.more = false
	return conn.Invoke(context.Background(), pb.KV_Range_FullMethodName, request, response, options...)
}

func listPages(conn *grpc.ClientConn, request *pb.RangeRequest) (rangeResponse, error) {
	var response rangeResponse
	for {
		err := listPage(conn, request, &response)
		if err != nil || !response.more {
			return response, err
		}
		request.Key = append(bytes.Clone(response.lastKey), 0)
		request.Revision = response.revision
	}
}

// lists reads all listed keys repeatedly, from each endpoint in turn, and reports how long a list took.
func lists(endpoints []string, clients, page, keys, total int) error {
	var next atomic.Int64
	took := make([]time.Duration, total)
	start := time.Now()
	err := inParallel(clients, func(int) error {
		pool, err := dialPool(endpoints, len(endpoints))
		if err != nil {
			return err
		}
		defer closePool(pool)
		for {
			at := int(next.Add(1)) - 1
			if at >= total {
				return nil
			}
			begin := time.Now()
			response, err := list(pool[at%len(pool)], page)
			if err != nil {
				return err
			}
			if response.keys != keys {
				return fmt.Errorf("a list of %d keys instead of %d", response.keys, keys)
			}
			took[at] = time.Since(begin)
		}
	})
	if err != nil {
		return err
	}
	report(time.Since(start), total, took)
	return nil
}

// sorted repeatedly reads the ten listed keys that come last in the given order.
func sorted(endpoint, sortBy string, total int) error {
	target, isKnown := pb.RangeRequest_SortTarget_value[sortBy]
	if !isKnown {
		return fmt.Errorf("unknown order %q", sortBy)
	}
	conn, err := dial(endpoint)
	if err != nil {
		return err
	}
	defer conn.Close()
	all := []byte(listed)
	request := &pb.RangeRequest{
		Key: all, RangeEnd: prefixEnd(all), Limit: 10,
		SortOrder: pb.RangeRequest_DESCEND, SortTarget: pb.RangeRequest_SortTarget(target),
	}
	took := make([]time.Duration, total)
	start := time.Now()
	for at := range took {
		var response rangeResponse
		begin := time.Now()
		if err := listPage(conn, request, &response); err != nil {
			return err
		}
		if int64(response.keys) != request.Limit {
			return fmt.Errorf("a list of %d keys instead of %d", response.keys, request.Limit)
		}
		took[at] = time.Since(begin)
	}
	report(time.Since(start), total, took)
	return nil
}
