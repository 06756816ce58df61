// Command leak is a client that misbehaves on one member until its stdin closes. It repeats one of the calls in loops.go,
// or opens connections, watchers or leases and closes none.
//
// A leak prints one line of JSON once it holds the requested number, or the member has refused or closed many. In the latter
// case it keeps trying, as a leaking application would, so that it competes with other clients for what becomes free.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
)

const (
	workers = 16
	// This many losses show that the member is at its limit.
	enoughLosses = 4 * workers
	// This many requests on a shared stream may await their response.
	pipelineDepth = 256
	retryDelay    = 250 * time.Millisecond
	keyBytes      = 512
	leaseTTL      = 86400
	// A member holds the watchers that it has no memory for, so a response that takes this long counts as a refusal.
	heldDelay = 5 * time.Second
	// A little above this, Kvorum makes further streams wait, which would end the leak.
	streamsPerConnection = 16000
)

type leaker struct {
	endpoint    string
	credentials credentials.TransportCredentials
	count       int64
	// perSecond paces the leak once it has opened burst items, unless it is zero.
	perSecond, burst int64
	startTime        time.Time
	// lost counts what the member has refused, canceled or closed.
	opened, lost, keys atomic.Int64
	reported           sync.Once
}

func main() {
	l := leaker{startTime: time.Now()}
	var files transport.TLSInfo
	flag.StringVar(&l.endpoint, "endpoint", "", "host and port of the member")
	flag.StringVar(&files.TrustedCAFile, "cacert", "", "CA file")
	flag.Int64Var(&l.count, "count", 0, "of connections, watchers or leases")
	flag.Int64Var(&l.burst, "burst", 0, "the number that a leak opens before its rate applies")
	flag.Int64Var(&l.perSecond, "per-second", 0, "the rate of a leak, or the bytes that a slow reader reads")
	flag.StringVar(&files.CertFile, "cert", "", "client certificate")
	flag.StringVar(&files.KeyFile, "key", "", "key of the client certificate")
	flag.Parse()
	tls, err := files.ClientConfig()
	if err != nil {
		log.Fatal(err)
	}
	l.credentials = credentials.NewTLS(tls)
	if loop, ok := loops[flag.Arg(0)]; ok {
		loop.run(l.endpoint, l.credentials, l.perSecond)
		return
	}
	switch flag.Arg(0) {
	case "connections":
		l.start(workers, func() error { return l.leakConnection(l.readOnce) })
	case "watch-connections":
		l.start(workers, func() error { return l.leakConnection(l.leakStream) })
	case "watch-streams":
		var conns []*grpc.ClientConn
		for range 1 + l.count/streamsPerConnection {
			conns = append(conns, l.dial())
		}
		l.start(workers, func() error { return l.leakStream(conns[min(l.opened.Load(), l.count)/streamsPerConnection]) })
	case "watchers":
		conn := l.dial()
		l.start(1, func() error { return l.leakWatchers(conn) })
	case "leases":
		conn := l.dial()
		l.start(workers, func() error { return l.leakLease(conn) })
	default:
		log.Fatalf("cannot leak %q", flag.Arg(0))
	}
	_, _ = io.Copy(io.Discard, os.Stdin)
}

func (l *leaker) start(concurrency int, leak func() error) {
	for range concurrency {
		go func() {
			for l.opened.Load() < l.count {
				l.pace()
				err := leak()
				if err != nil {
					l.add(&l.lost, 1)
				}
				if err != nil || l.lost.Load() >= enoughLosses {
					time.Sleep(retryDelay)
				}
			}
		}()
	}
}

func (l *leaker) pace() {
	if l.perSecond > 0 {
		due := time.Duration(l.opened.Load()-l.burst) * time.Second / time.Duration(l.perSecond)
		time.Sleep(time.Until(l.startTime.Add(due)))
	}
}

func (l *leaker) add(counter *atomic.Int64, amount int64) {
	counter.Add(amount)
	if opened, lost := l.opened.Load(), l.lost.Load(); opened >= l.count || lost >= enoughLosses {
		l.reported.Do(func() { fmt.Printf("{\"opened\":%d,\"lost\":%d}\n", opened, lost) })
	}
}

func (l *leaker) dial() *grpc.ClientConn {
	conn, err := grpc.NewClient(l.endpoint, grpc.WithTransportCredentials(l.credentials))
	if err != nil {
		log.Fatal(err)
	}
	return conn
}

func (l *leaker) leakConnection(use func(*grpc.ClientConn) error) error {
	conn := l.dial()
	err := use(conn)
	if err != nil {
		conn.Close()
	}
	return err
}

func (l *leaker) readOnce(conn *grpc.ClientConn) error {
	if _, err := pb.NewKVClient(conn).Range(context.Background(), &pb.RangeRequest{Key: []byte("/leak/"), Serializable: true}); err != nil {
		return err
	}
	l.add(&l.opened, 1)
	go func() {
		conn.WaitForStateChange(context.Background(), connectivity.Ready)
		l.add(&l.lost, 1)
	}()
	return nil
}

func (l *leaker) leakLease(conn *grpc.ClientConn) error {
	_, err := pb.NewLeaseClient(conn).LeaseGrant(context.Background(), &pb.LeaseGrantRequest{TTL: leaseTTL})
	if err == nil {
		l.add(&l.opened, 1)
	}
	return err
}

func (l *leaker) createRequest() *pb.WatchRequest {
	key := fmt.Appendf(nil, "/leak/%-*d", keyBytes, l.keys.Add(1))
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: key}}}
}

func (l *leaker) leakStream(conn *grpc.ClientConn) error {
	stream, err := pb.NewWatchClient(conn).Watch(context.Background())
	if err != nil {
		return err
	}
	if err := stream.Send(l.createRequest()); err != nil {
		return err
	}
	response, err := stream.Recv()
	if err != nil {
		return err
	}
	if response.Canceled {
		return errors.New(response.CancelReason)
	}
	l.add(&l.opened, 1)
	go func() {
		// Nobody writes the key, so only the end of the watcher can follow.
		_, _ = stream.Recv()
		l.add(&l.lost, 1)
	}()
	return nil
}

// leakWatchers returns when the stream ends.
func (l *leaker) leakWatchers(conn *grpc.ClientConn) error {
	stream, err := pb.NewWatchClient(conn).Watch(context.Background())
	if err != nil {
		return err
	}
	for held, pending := int64(0), int64(0); ; {
		l.pace()
		for ; pending < pipelineDepth && l.opened.Load()+pending < l.count; pending++ {
			// Recv reports the error.
			_ = stream.Send(l.createRequest())
		}
		refused := pending
		timer := time.AfterFunc(heldDelay, func() { l.add(&l.lost, refused) })
		response, err := stream.Recv()
		timer.Stop()
		if err != nil {
			l.add(&l.lost, held)
			return err
		}
		if response.Created {
			pending--
		}
		if response.Canceled {
			l.add(&l.lost, 1)
			time.Sleep(retryDelay / pipelineDepth)
		} else {
			held++
			l.add(&l.opened, 1)
		}
	}
}
