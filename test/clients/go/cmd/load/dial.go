package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"math"
	"os"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
)

// userCredentials secures the connections of dial. It is set once, from the flags.
var userCredentials credentials.TransportCredentials

// loadCredentials returns mTLS credentials, or plain text ones if there is no CA file.
func loadCredentials(caFile, certFile, keyFile string) (credentials.TransportCredentials, error) {
	if caFile == "" {
		return insecure.NewCredentials(), nil
	}
	ca, err := os.ReadFile(caFile)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(ca) {
		return nil, fmt.Errorf("no certificate in %s", caFile)
	}
	cert, err := tls.LoadX509KeyPair(certFile, keyFile)
	if err != nil {
		return nil, fmt.Errorf("client certificate: %w", err)
	}
	return credentials.NewTLS(&tls.Config{RootCAs: roots, Certificates: []tls.Certificate{cert}}), nil
}

func dial(endpoint string) (*grpc.ClientConn, error) {
	return dialAs(userCredentials, endpoint)
}

// dialAs lifts gRPC's limit on the size of responses, as etcd's client does.
func dialAs(user credentials.TransportCredentials, endpoint string) (*grpc.ClientConn, error) {
	unlimited := grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32))
	return grpc.NewClient(endpoint, grpc.WithTransportCredentials(user), unlimited)
}

// dialPool spreads connections evenly over the endpoints.
func dialPool(endpoints []string, conns int) ([]*grpc.ClientConn, error) {
	var pool []*grpc.ClientConn
	for i := range conns {
		conn, err := dial(endpoints[i%len(endpoints)])
		if err != nil {
			closePool(pool)
			return nil, err
		}
		pool = append(pool, conn)
	}
	return pool, nil
}

// connectPool completes the handshakes, which would otherwise count toward the first requests.
func connectPool(pool []*grpc.ClientConn) error {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	for _, conn := range pool {
		conn.Connect()
		for state := conn.GetState(); state != connectivity.Ready; state = conn.GetState() {
			if !conn.WaitForStateChange(ctx, state) {
				return fmt.Errorf("cannot connect to %s", conn.Target())
			}
		}
	}
	return nil
}

func closePool(pool []*grpc.ClientConn) {
	for _, conn := range pool {
		conn.Close()
	}
}
