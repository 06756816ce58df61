package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"log"
	"maps"
	"math"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
)

const (
	callTimeout = 5 * time.Second
	// Small buffers make the member notice a slow reader at once.
	windowBytes = 64 * 1024
	// A slow reader reads this many times per second.
	readsPerSecond = 50
)

// All keys of the applications begin with a slash.
var firstKey, endKey = []byte("/"), []byte("0")

type call func(*grpc.ClientConn) error

// A loop repeats each of its calls in several goroutines, on a connection for each kind of call.
type loop struct {
	workers int
	calls   []call
}

var loops = map[string]loop{
	"slow-watch":    {1, []call{watchHistory}},
	"slow-range":    {1, []call{readRange, streamRange}},
	"slow-snapshot": {1, []call{download}},
	"watch-loop":    {workers, []call{watchAndCancel}},
	"requests":      {workers, []call{put, watchAndCancel}},
	"logins":        {128, []call{logIn}},
}

// run prints the totals and the distinct errors for each line on stdin. It reads at full speed if bytesPerSecond is zero.
func (l loop) run(endpoint string, credentials credentials.TransportCredentials, bytesPerSecond int64) {
	var calls, bytes atomic.Int64
	var mu sync.Mutex
	failures := map[string]bool{}
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil || bytesPerSecond == 0 {
			return conn, err
		}
		return slowConn{conn, bytesPerSecond, &bytes}, conn.(*net.TCPConn).SetReadBuffer(windowBytes)
	}
	for _, call := range l.calls {
		conn, err := grpc.NewClient(endpoint, grpc.WithTransportCredentials(credentials), grpc.WithContextDialer(dial),
			grpc.WithInitialWindowSize(windowBytes), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)))
		if err != nil {
			log.Fatal(err)
		}
		for range l.workers {
			go func() {
				for ; ; calls.Add(1) {
					if err := call(conn); err != nil {
						mu.Lock()
						failures[err.Error()] = true
						mu.Unlock()
						time.Sleep(retryDelay)
					}
				}
			}()
		}
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		mu.Lock()
		distinct := slices.AppendSeq([]string{}, maps.Keys(failures))
		mu.Unlock()
		report := map[string]any{"calls": calls.Load(), "slowBytes": bytes.Load(), "errors": distinct}
		if err := json.NewEncoder(os.Stdout).Encode(report); err != nil {
			log.Fatal(err)
		}
	}
}

type slowConn struct {
	net.Conn
	bytesPerSecond int64
	total          *atomic.Int64
}

func (c slowConn) Read(buffer []byte) (int, error) {
	n, err := c.Conn.Read(buffer[:min(int64(len(buffer)), c.bytesPerSecond/readsPerSecond)])
	c.total.Add(int64(n))
	time.Sleep(time.Duration(n) * time.Second / time.Duration(c.bytesPerSecond))
	return n, err
}

func openWatch(ctx context.Context, conn *grpc.ClientConn, revision int64) (pb.Watch_WatchClient, error) {
	stream, err := pb.NewWatchClient(conn).Watch(ctx)
	if err != nil {
		return nil, err
	}
	create := &pb.WatchCreateRequest{Key: firstKey, RangeEnd: endKey, StartRevision: revision}
	// Recv reports the error.
	_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
	return stream, nil
}

// oldestRevision is the revision of the last compaction that has canceled watchHistory.
var oldestRevision atomic.Int64

func watchHistory(conn *grpc.ClientConn) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	stream, err := openWatch(ctx, conn, oldestRevision.Load()+1)
	if err != nil {
		return err
	}
	for {
		response, err := stream.Recv()
		switch {
		case err != nil:
			return err
		case response.CompactRevision != 0:
			oldestRevision.Store(response.CompactRevision)
			return rpctypes.ErrCompacted
		case response.Canceled:
			return errors.New(response.CancelReason)
		}
	}
}

func watchAndCancel(conn *grpc.ClientConn) error {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	stream, err := openWatch(ctx, conn, 0)
	if err == nil {
		_, err = stream.Recv()
	}
	return err
}

func readRange(conn *grpc.ClientConn) error {
	_, err := pb.NewKVClient(conn).Range(context.Background(), &pb.RangeRequest{Key: firstKey, RangeEnd: endKey})
	return err
}

func streamRange(conn *grpc.ClientConn) error {
	stream, err := pb.NewKVClient(conn).RangeStream(context.Background(), &pb.RangeRequest{Key: firstKey, RangeEnd: endKey})
	for err == nil {
		_, err = stream.Recv()
	}
	return err
}

func download(conn *grpc.ClientConn) error {
	stream, err := pb.NewMaintenanceClient(conn).Snapshot(context.Background(), &pb.SnapshotRequest{})
	for err == nil {
		_, err = stream.Recv()
	}
	return err
}

func put(conn *grpc.ClientConn) error {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	_, err := pb.NewKVClient(conn).Put(ctx, &pb.PutRequest{Key: []byte("/leak/")})
	return err
}

func logIn(conn *grpc.ClientConn) error {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	_, err := pb.NewAuthClient(conn).Authenticate(ctx, &pb.AuthenticateRequest{Name: "batch", Password: "batch"})
	return err
}
