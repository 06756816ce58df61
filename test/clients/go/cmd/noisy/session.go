package main

import (
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/encoding/protowire"

	_ "google.golang.org/grpc/encoding/proto"
)

const loginTimeout = time.Minute

// session is a connection with a token. Unlike etcd's client library it never retries, so every failure is counted.
type session struct {
	conn *grpc.ClientConn
	kv   pb.KVClient
	// ctx carries the token.
	ctx context.Context
}

// openSessions spreads the connections evenly over the endpoints.
func openSessions(o options) ([]session, error) {
	endpoints := strings.Split(o.endpoints, ",")
	var sessions []session
	for i := range o.conns {
		conn, err := grpc.NewClient(endpoints[i%len(endpoints)],
			grpc.WithTransportCredentials(insecure.NewCredentials()),
			grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)))
		if err != nil {
			return nil, err
		}
		token, err := login(conn, o)
		if err != nil {
			return nil, fmt.Errorf("login of %s: %w", o.user, err)
		}
		ctx := metadata.AppendToOutgoingContext(context.Background(), "token", token)
		sessions = append(sessions, session{conn, pb.NewKVClient(conn), ctx})
	}
	return sessions, nil
}

func login(conn *grpc.ClientConn, o options) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), loginTimeout)
	defer cancel()
	request := &pb.AuthenticateRequest{Name: o.user, Password: o.password}
	response, err := pb.NewAuthClient(conn).Authenticate(ctx, request)
	return response.GetToken(), err
}

// undecoded leaves responses in their wire form. Decoding would cost the client more than the server spends on
// them, and both share the host's CPUs.
var undecoded = grpc.ForceCodecV2(skippingCodec{})

// watchSummary has the parts of a WatchResponse that the noise needs.
type watchSummary struct {
	events   int
	canceled bool
	reason   string
}

type skippingCodec struct{}

func (skippingCodec) Name() string { return "proto" }

func (skippingCodec) Marshal(message any) (mem.BufferSlice, error) {
	return encoding.GetCodecV2("proto").Marshal(message)
}

func (skippingCodec) Unmarshal(data mem.BufferSlice, message any) error {
	summary, isWatch := message.(*watchSummary)
	if !isWatch {
		return nil
	}
	buffer := data.MaterializeToBuffer(mem.DefaultBufferPool())
	defer buffer.Free()
	for rest := buffer.ReadOnlyData(); len(rest) > 0; {
		field, _, length := protowire.ConsumeField(rest)
		if length < 0 {
			return protowire.ParseError(length)
		}
		switch field {
		case 4:
			summary.canceled = true
		case 6:
			summary.reason, _ = protowire.ConsumeString(rest[1:])
		case 11:
			summary.events++
		}
		rest = rest[length:]
	}
	return nil
}
