package main

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"
)

// An application's own pauses keep it below a third of this rate, however fast the host is.
const maxAttemptsPerSecond = 100

type failure struct {
	Kind   string `json:"kind"`
	Detail string `json:"detail"`
}

type report struct {
	Progress   map[string]int64 `json:"progress"`
	CachedKeys int64            `json:"cachedKeys"`
	Failures   []failure        `json:"failures"`
}

// recorder is also a gRPC stats handler, because clientv3 hides its retries from the application.
type recorder struct {
	writes, events, renewals, newWatches, newConnections, cachedKeys atomic.Int64

	mu       sync.Mutex
	failures []failure
	second   time.Time
	attempts int
}

func (r *recorder) takeReport() report {
	r.mu.Lock()
	defer r.mu.Unlock()
	failures := append([]failure{}, r.failures...)
	r.failures = nil
	return report{Failures: failures, CachedKeys: r.cachedKeys.Load(), Progress: map[string]int64{
		"writes":          r.writes.Load(),
		"events":          r.events.Load(),
		"renewals":        r.renewals.Load(),
		"new watches":     r.newWatches.Load(),
		"new connections": r.newConnections.Load(),
	}}
}

func (r *recorder) record(kind, detail string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failures = append(r.failures, failure{kind, detail})
}

// recordError tells a request that no member served from one that a member decided to reject.
func (a *application) recordError(request string, err error) {
	code := status.Code(err)
	if known, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		code = known.Code()
	}
	kind := "rejected request"
	// etcd passes the expiry of a request's context on with the code Unknown.
	isExpired := code == codes.DeadlineExceeded || rpctypes.ErrorDesc(err) == context.DeadlineExceeded.Error()
	// A member that sends its clients away is down for one that knows no other. The others must move without an error.
	isSentAway := len(a.endpoints) == 1 && code == codes.Canceled && strings.Contains(err.Error(), "use another member")
	if isExpired || isSentAway || code == codes.Unavailable {
		kind = "unavailable"
	}
	a.record(kind, request+": "+err.Error())
}

func (r *recorder) countAttempt() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.second) > time.Second {
		r.second, r.attempts = time.Now(), 0
	}
	if r.attempts++; r.attempts == maxAttemptsPerSecond {
		r.failures = append(r.failures, failure{"retry loop", "clientv3"})
	}
}

func (r *recorder) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context {
	r.countAttempt()
	return ctx
}

func (r *recorder) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context {
	r.countAttempt()
	return ctx
}

func (*recorder) HandleRPC(context.Context, stats.RPCStats) {}

func (*recorder) HandleConn(context.Context, stats.ConnStats) {}
