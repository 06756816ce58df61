package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

const (
	writeInterval  = 100 * time.Millisecond
	openInterval   = 500 * time.Millisecond
	requestTimeout = 10 * time.Second
	// A session is renewed after a third of its TTL. The rest must outlast a pause of the member in use, and
	// without a second endpoint also its restart on a busy host.
	sessionTTL       = 45
	pinnedSessionTTL = 150
)

type application struct {
	recorder
	endpoints []string
	tls       *tls.Config
	slowdown  int
	key       string
	client    *clientv3.Client
	lease     atomic.Int64
}

func (a *application) start(cachedPrefix string) (err error) {
	if a.client, err = a.connect(); err != nil {
		return err
	}
	go a.repeat(writeInterval, a.write)
	go a.repeat(openInterval, a.holdSession)
	go a.repeat(openInterval, a.renewOnce)
	go a.repeat(openInterval, a.watchWrites)
	go a.repeat(openInterval, func() { a.cache(cachedPrefix) })
	go a.repeat(openInterval, func() { a.watchOnce(a.client, "new watch", &a.newWatches) })
	go a.repeat(openInterval, a.connectOnce)
	return nil
}

func (a *application) scale(duration time.Duration) time.Duration {
	return duration * time.Duration(a.slowdown)
}

func (a *application) repeat(interval time.Duration, step func()) {
	for {
		step()
		time.Sleep(a.scale(interval))
	}
}

func (a *application) requestContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), a.scale(requestTimeout))
}

func (a *application) connect() (*clientv3.Client, error) {
	// By default, the delay grows with an outage, and chance would decide whether a session survives it.
	params := grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: a.scale(2 * requestTimeout)}
	params.Backoff.MaxDelay = params.Backoff.BaseDelay
	options := []grpc.DialOption{grpc.WithStatsHandler(&a.recorder), grpc.WithConnectParams(params)}
	return clientv3.New(clientv3.Config{Endpoints: a.endpoints, TLS: a.tls, DialOptions: options, Logger: zap.NewNop()})
}

// write attaches the session's lease, so that a lease that the server has lost shows before the next renewal.
func (a *application) write() {
	ctx, cancel := a.requestContext()
	defer cancel()
	if _, err := a.client.Put(ctx, a.key, "value", clientv3.WithLease(clientv3.LeaseID(a.lease.Load()))); err != nil {
		a.recordError("put", err)
		return
	}
	a.writes.Add(1)
}

func (a *application) holdSession() {
	ttl := sessionTTL
	if len(a.endpoints) == 1 {
		ttl = pinnedSessionTTL
	}
	session, err := concurrency.NewSession(a.client, concurrency.WithTTL(ttl*a.slowdown))
	if err != nil {
		a.recordError("lease grant", err)
		return
	}
	a.lease.Store(int64(session.Lease()))
	<-session.Done()
	a.lease.Store(int64(clientv3.NoLease))
	a.record("lost lease", "the session has ended")
}

// renewOnce shows that renewals work during a disturbance that is shorter than the TTL.
func (a *application) renewOnce() {
	lease := clientv3.LeaseID(a.lease.Load())
	if lease == clientv3.NoLease {
		return
	}
	ctx, cancel := a.requestContext()
	defer cancel()
	if _, err := a.client.KeepAliveOnce(ctx, lease); err != nil {
		a.recordError("renewal", err)
		return
	}
	a.renewals.Add(1)
}

// watch passes on events until the context or the server ends the watch.
func (a *application) watch(ctx context.Context, name string, responses clientv3.WatchChan, handle func(*clientv3.Event)) {
	var err error
	for response := range responses {
		err = response.Err()
		for _, event := range response.Events {
			handle(event)
		}
	}
	if ctx.Err() == nil {
		a.record("ended watch", fmt.Sprintf("%s: %v", name, err))
	}
}

func (a *application) watchWrites() {
	ctx := clientv3.WithRequireLeader(context.Background())
	var last int64
	a.watch(ctx, "existing watch", a.client.Watch(ctx, a.key), func(event *clientv3.Event) {
		if last != 0 && event.Type == clientv3.EventTypePut && event.Kv.Version != last+1 {
			a.record("wrong event", fmt.Sprintf("version %d follows %d", event.Kv.Version, last))
		}
		last = event.Kv.Version
		a.events.Add(1)
	})
}

// cache lists and watches as kube-apiserver does. Its watch shares a stream with the others, which must outlive it.
func (a *application) cache(prefix string) {
	ctx := clientv3.WithRequireLeader(context.Background())
	list, err := a.client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil {
		a.recordError("list", err)
		return
	}
	a.cachedKeys.Store(list.Count)
	responses := a.client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithRev(list.Header.Revision+1))
	a.watch(ctx, "watch with prev_kv", responses, func(event *clientv3.Event) {
		switch {
		case event.IsCreate():
			a.cachedKeys.Add(1)
		case event.PrevKv == nil:
			a.record("wrong event", "no previous value")
		case event.Type == clientv3.EventTypeDelete:
			a.cachedKeys.Add(-1)
		}
	})
}

// watchOnce opens a watch, and cancels it at the application's next write.
func (a *application) watchOnce(client *clientv3.Client, name string, successes *atomic.Int64) {
	ctx, cancel := a.requestContext()
	defer cancel()
	a.watch(ctx, name, client.Watch(clientv3.WithRequireLeader(ctx), a.key), func(*clientv3.Event) { cancel() })
	switch err := ctx.Err(); err {
	case context.Canceled:
		successes.Add(1)
	case context.DeadlineExceeded:
		a.recordError(name, err)
	}
}

func (a *application) connectOnce() {
	client, err := a.connect()
	if err != nil {
		a.recordError("new connection", err)
		return
	}
	defer client.Close()
	a.watchOnce(client, "new connection", &a.newConnections)
}
