// Command resend puts each line of its standard input as the value of the key "k", through the interceptor of package
// writeid. It prints the revision and the previous value, or the error. Its arguments are the endpoints.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"kvorum/clients/writeid"
)

func main() {
	client, err := clientv3.New(clientv3.Config{
		Endpoints:   os.Args[1:],
		DialOptions: []grpc.DialOption{writeid.DialOption(time.Second)},
		Logger:      zap.NewNop(),
	})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		response, err := client.Put(ctx, "k", lines.Text(), clientv3.WithPrevKV())
		cancel()
		if err != nil {
			fmt.Println("error:", err)
		} else {
			fmt.Printf("%d %q\n", response.Header.Revision, response.PrevKv.GetValue())
		}
	}
}
