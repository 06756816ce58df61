// Package writeid makes etcd's Go client resend writes safely, as docs/reference/write-ids.md specifies:
//
//	clientv3.Config{DialOptions: []grpc.DialOption{writeid.DialOption(time.Second)}}
//
// It is an example: it covers three methods, does not hedge, and does not refresh or forget idle connections.
package writeid

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	health "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
)

// ErrOutcomeUnknown replaces the error of the last attempt if an earlier one may have been applied. Otherwise clientv3
// would repeat the call after an error such as "invalid auth token", and the write would get a second ID.
var ErrOutcomeUnknown = errors.New("the write may have been applied")

var methods = []string{"/etcdserverpb.KV/Put", "/etcdserverpb.KV/DeleteRange", "/etcdserverpb.KV/Txn"}

const backoff = 25 * time.Millisecond

type interceptor struct {
	firstTimeout time.Duration
	// positions maps a connection to its latest position, or to "" if it does not support write IDs.
	positions sync.Map
}

// DialOption resends a write that fails or takes longer than firstTimeout, which doubles each time that it expires.
func DialOption(firstTimeout time.Duration) grpc.DialOption {
	return grpc.WithChainUnaryInterceptor((&interceptor{firstTimeout: firstTimeout}).intercept)
}

func (in *interceptor) intercept(ctx context.Context, method string, request, reply any, cc *grpc.ClientConn,
	invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	if !slices.Contains(methods, method) {
		return invoke(ctx, method, request, reply, cc, options...)
	}
	w := &write{positions: &in.positions}
	for timeout, probes := in.firstTimeout, 0; ; time.Sleep(backoff) {
		var header, trailer metadata.MD
		attempt, cancel := context.WithCancel(ctx)
		w.refused, w.timer = false, time.AfterFunc(timeout, cancel)
		own := []grpc.CallOption{grpc.PerRPCCredentials(w), grpc.Header(&header), grpc.Trailer(&trailer)}
		err := invoke(attempt, method, request, reply, cc, slices.Concat(options, own)...)
		timedOut := !w.timer.Stop()
		cancel()
		if position := header.Get("kvorum-log-position"); len(position) > 0 {
			in.positions.Store(w.connection, position[0])
		}
		code := status.Code(err)
		switch {
		case err == nil || w.sentWithoutID || len(trailer.Get("kvorum-write-recorded")) > 0:
			return err
		case ctx.Err() != nil && w.sent > 0:
			return fmt.Errorf("%w: %w", ErrOutcomeUnknown, ctx.Err())
		case ctx.Err() != nil:
			return err
		case w.refused:
			// The balancer picks the connection of a probe too, so it takes several to reach a particular one.
			probes = probes%8 + 1
			for range probes {
				go in.probe(ctx, cc, invoke)
			}
		case timedOut:
			timeout *= 2
		case code == codes.Unavailable:
		case w.sent > 1:
			return fmt.Errorf("%w: %v", ErrOutcomeUnknown, err)
		case strings.Contains(err.Error(), "the write ID has expired"), strings.Contains(err.Error(), "cluster ID mismatch"):
			in.positions.Delete(w.connection)
			w = &write{positions: &in.positions}
		default:
			return err
		}
	}
}

func (in *interceptor) probe(ctx context.Context, cc *grpc.ClientConn, invoke grpc.UnaryInvoker) {
	var header metadata.MD
	var server peer.Peer
	err := invoke(metadata.AppendToOutgoingContext(ctx, "kvorum-write-id", "?"), health.Health_Check_FullMethodName,
		&health.HealthCheckRequest{Service: "kvorum.probe"}, &health.HealthCheckResponse{}, cc,
		grpc.Header(&header), grpc.Peer(&server))
	if code := status.Code(err); code != codes.Unavailable && ctx.Err() == nil {
		in.positions.Store(connectionOf(&server), strings.Join(header.Get("kvorum-log-position"), ""))
	}
}

func connectionOf(server *peer.Peer) string {
	return fmt.Sprint(server.LocalAddr, server.Addr)
}

// write poses as credentials, because only they can add metadata after the balancer has picked a connection.
type write struct {
	positions     *sync.Map
	id            string
	sent          int
	sentWithoutID bool
	// These fields describe the current attempt.
	connection string
	refused    bool
	timer      *time.Timer
}

func (w *write) RequireTransportSecurity() bool { return false }

func (w *write) GetRequestMetadata(ctx context.Context, _ ...string) (map[string]string, error) {
	server, _ := peer.FromContext(ctx)
	w.connection = connectionOf(server)
	stored, probed := w.positions.Load(w.connection)
	position, _ := stored.(string)
	epoch, _, _ := strings.Cut(position, ".")
	switch {
	case !probed || w.sent > 0 && !strings.HasPrefix(w.id, epoch+"."):
		w.refused = true
		return nil, status.Error(codes.Unavailable, "the connection has not returned the write's epoch")
	case position == "":
		w.sentWithoutID = true
		w.timer.Stop()
		return nil, nil
	case w.sent == 0:
		w.id, w.sent = position+"."+rand.Text(), 1
		return map[string]string{"kvorum-write-id": w.id, "kvorum-cluster-id": "first"}, nil
	default:
		w.sent++
		return map[string]string{"kvorum-write-id": w.id, "kvorum-cluster-id": "resend"}, nil
	}
}
