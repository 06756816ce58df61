// Command driver drives etcd's Go client. test/real-clients/driver.ts describes the protocol.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

var ctx = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func number(word string) int64 {
	return must(strconv.ParseInt(word, 10, 64))
}

func format(kv *mvccpb.KeyValue) string {
	return fmt.Sprintf("%s,%s,%d,%d", kv.Key, kv.Value, kv.Version, kv.ModRevision)
}

func printEvents(responses clientv3.WatchChan) {
	var err error
	for response := range responses {
		for _, event := range response.Events {
			fmt.Println("event", event.Type, format(event.Kv))
		}
		err = response.Err()
	}
	fmt.Println("lost", err)
}

type driver struct {
	*clientv3.Client
	lease   clientv3.LeaseID
	session *concurrency.Session
	mutex   *concurrency.Mutex
}

// run returns the error of a call that the scenario expects to fail. Other errors may end the program.
func (d *driver) run(command string, args []string) (result any, err error) {
	switch command {
	case "put":
		_, err = d.Put(ctx, args[0], args[1])
	case "list":
		var words []string
		for _, kv := range must(d.Get(ctx, args[0], clientv3.WithPrefix())).Kvs {
			words = append(words, format(kv))
		}
		return strings.Join(words, " "), nil
	case "txn":
		var puts []clientv3.Op
		for i := 2; i < len(args); i += 2 {
			puts = append(puts, clientv3.OpPut(args[i], args[i+1]))
		}
		compare := clientv3.Compare(clientv3.Value(args[0]), "=", args[1])
		return must(d.Txn(ctx).If(compare).Then(puts...).Commit()).Succeeded, nil
	case "delete":
		_, err = d.Delete(ctx, args[0], clientv3.WithPrefix())
	case "watch":
		go printEvents(d.Watch(ctx, args[0], clientv3.WithPrefix(), clientv3.WithRev(number(args[1]))))
	case "grant":
		d.lease = must(d.Grant(ctx, number(args[0]))).ID
	case "attach":
		_, err = d.Put(ctx, args[0], args[1], clientv3.WithLease(d.lease))
	case "renew":
		return must(d.KeepAliveOnce(ctx, d.lease)).TTL, nil
	case "revoke":
		_, err = d.Revoke(ctx, d.lease)
	case "lock":
		d.session = must(concurrency.NewSession(d.Client, concurrency.WithTTL(600)))
		d.mutex = concurrency.NewMutex(d.session, args[0])
		err = d.mutex.Lock(ctx)
	case "unlock":
		defer d.session.Orphan()
		err = d.mutex.Unlock(ctx)
	default:
		log.Fatalf("unknown command %s", command)
	}
	return "", err
}

func main() {
	config := clientv3.Config{
		Endpoints:            os.Args[1:2],
		DialKeepAliveTime:    time.Duration(number(os.Args[2])) * time.Second,
		DialKeepAliveTimeout: time.Minute,
	}
	if len(os.Args) > 3 {
		config.TLS = must(transport.TLSInfo{TrustedCAFile: os.Args[3]}.ClientConfig())
	}
	d := driver{Client: must(clientv3.New(config))}
	input := bufio.NewScanner(os.Stdin)
	input.Buffer(nil, 16<<20)
	for input.Scan() {
		words := strings.Fields(input.Text())
		if result, err := d.run(words[0], words[1:]); err != nil {
			fmt.Println("error", err)
		} else {
			fmt.Println("ok", result)
		}
	}
}
