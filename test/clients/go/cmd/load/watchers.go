package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// Length of a key in bytes, as in `benchmark put --key-size=16`.
const watchedKeyBytes = 16

func watchedKey(i int) []byte {
	key := make([]byte, watchedKeyBytes)
	binary.PutVarint(key, int64(i))
	return key
}

// watchStream is a connection with one stream of many watchers.
type watchStream struct {
	stream   grpc.ClientStream
	watchers int
	// The revision of the last event, by watch id.
	last map[int64]int64
	// Counts for all watchers of the stream.
	events    int
	prevKvs   int
	responses int
}

func openWatchStream(endpoint string) (*watchStream, error) {
	conn, err := dial(endpoint)
	if err != nil {
		return nil, err
	}
	description := &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}
	codec := grpc.ForceCodecV2(watchCodec{})
	stream, err := conn.NewStream(context.Background(), description, pb.Watch_Watch_FullMethodName, codec)
	return &watchStream{stream: stream, last: map[int64]int64{}}, err
}

func watchKey(key []byte) *pb.WatchCreateRequest {
	return &pb.WatchCreateRequest{Key: key}
}

// create returns when there is a watcher for each of the requests.
func (s *watchStream) create(requests []*pb.WatchCreateRequest) error {
	s.watchers = len(requests)
	sent := make(chan error, 1)
	go func() {
		for _, create := range requests {
			union := &pb.WatchRequest_CreateRequest{CreateRequest: create}
			if err := s.stream.SendMsg(&pb.WatchRequest{RequestUnion: union}); err != nil {
				sent <- err
				return
			}
		}
		sent <- nil
	}()
	for range requests {
		var response watchResponse
		if err := s.stream.RecvMsg(&response); err != nil {
			return err
		}
		if !response.created || response.canceled {
			return fmt.Errorf("not created: %+v", response)
		}
	}
	return <-sent
}

// receive returns after this number of events, which must come in order.
func (s *watchStream) receive(events int) error {
	var response watchResponse
	for s.events < events {
		if err := s.stream.RecvMsg(&response); err != nil {
			return err
		}
		if response.canceled {
			return fmt.Errorf("watcher %d was canceled", response.id)
		}
		last := s.last[response.id]
		for _, revision := range response.revisions {
			if revision <= last {
				return fmt.Errorf("watcher %d: %d after %d", response.id, revision, last)
			}
			last = revision
		}
		s.last[response.id] = last
		s.events += len(response.revisions)
		s.prevKvs += response.prevKvs
		s.responses++
	}
	return nil
}

// openWatchers spreads watchers over streams. requestOf returns the request for the i-th watcher.
func openWatchers(
	endpoint string, conns, watchers int, requestOf func(int) *pb.WatchCreateRequest,
) ([]*watchStream, error) {
	requests := make([][]*pb.WatchCreateRequest, conns)
	for i := range watchers {
		requests[i%conns] = append(requests[i%conns], requestOf(i))
	}
	streams := make([]*watchStream, conns)
	return streams, inParallel(conns, func(i int) error {
		stream, err := openWatchStream(endpoint)
		if err != nil {
			return err
		}
		streams[i] = stream
		return stream.create(requests[i])
	})
}

// inParallel waits for all calls and returns one of their errors, if any.
func inParallel(count int, call func(int) error) error {
	var wg sync.WaitGroup
	var failed atomic.Pointer[error]
	for i := range count {
		wg.Add(1)
		go func() {
			defer wg.Done()
			if err := call(i); err != nil {
				failed.Store(&err)
			}
		}()
	}
	wg.Wait()
	if err := failed.Load(); err != nil {
		return *err
	}
	return nil
}

// fanOut puts one key repeatedly, and ends when every watcher has received every put. It reports the
// events, with the latencies of the puts.
func fanOut(endpoint string, conns, clients, watchers, total int) error {
	key := watchedKey(0)
	request := watchKey(key)
	streams, err := openWatchers(endpoint, conns, watchers, func(int) *pb.WatchCreateRequest { return request })
	if err != nil {
		return err
	}
	var next atomic.Int64
	took := make([]time.Duration, total)
	put := func() error {
		conn, err := dial(endpoint)
		if err != nil {
			return err
		}
		defer conn.Close()
		kv := pb.NewKVClient(conn)
		for {
			at := int(next.Add(1)) - 1
			if at >= total {
				return nil
			}
			begin := time.Now()
			request := &pb.PutRequest{Key: key, Value: []byte("data")}
			if _, err := kv.Put(context.Background(), request); err != nil {
				return err
			}
			took[at] = time.Since(begin)
		}
	}
	start := time.Now()
	err = inParallel(conns+clients, func(i int) error {
		if i < conns {
			return streams[i].receive(total * streams[i].watchers)
		}
		return put()
	})
	if err != nil {
		return err
	}
	elapsed := time.Since(start)
	responses := 0
	for _, stream := range streams {
		responses += stream.responses
	}
	report(elapsed, total*watchers, took)
	fmt.Printf("  Responses: %d\n", responses)
	return nil
}

// hold keeps watchers, each of a key of its own, until standard input ends.
func hold(endpoint string, conns, watchers int) error {
	streams, err := openWatchers(endpoint, conns, watchers, func(i int) *pb.WatchCreateRequest {
		return watchKey(watchedKey(i))
	})
	if err != nil {
		return err
	}
	for _, stream := range streams {
		go func() {
			for stream.stream.RecvMsg(&watchResponse{}) == nil {
			}
		}()
	}
	fmt.Println("Ready")
	io.Copy(io.Discard, os.Stdin)
	return nil
}
