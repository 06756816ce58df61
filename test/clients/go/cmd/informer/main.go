// Command informer follows a prefix with one clientv3 client until it is killed. It lists the keys, watches from that
// revision, and lists again only if the watch ends as compacted, so it misses writes if a restore lowers the revision.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"strings"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

var printsCache = flag.Bool("cache", false, "also print all keys and values as JSON after each change")

func main() {
	endpoints := flag.String("endpoints", "", "of the cluster, separated by commas")
	var info transport.TLSInfo
	flag.StringVar(&info.TrustedCAFile, "cacert", "", "CA file")
	flag.StringVar(&info.CertFile, "cert", "", "client certificate")
	flag.StringVar(&info.KeyFile, "key", "", "key of the client certificate")
	flag.Parse()
	tls, err := info.ClientConfig()
	if err != nil {
		log.Fatal(err)
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(*endpoints, ","), TLS: tls, Logger: zap.NewNop()})
	for err == nil {
		err = listAndWatch(client, flag.Arg(0))
	}
	log.Fatal(err)
}

// listAndWatch returns nil once the watched revision is compacted.
func listAndWatch(client *clientv3.Client, prefix string) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	list, err := client.Get(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}
	cache := map[string]string{}
	for _, kv := range list.Kvs {
		fmt.Printf("listed %s\n", kv.Value)
		cache[string(kv.Key)] = string(kv.Value)
	}
	printCache(cache)
	for response := range client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(list.Header.Revision+1)) {
		if response.CompactRevision != 0 {
			fmt.Println("compacted")
			return nil
		}
		if err := response.Err(); err != nil {
			return err
		}
		for _, event := range response.Events {
			fmt.Printf("watched %s\n", event.Kv.Value)
			if event.Type == clientv3.EventTypeDelete {
				delete(cache, string(event.Kv.Key))
			} else {
				cache[string(event.Kv.Key)] = string(event.Kv.Value)
			}
		}
		printCache(cache)
	}
	return errors.New("the watch ended")
}

func printCache(cache map[string]string) {
	if !*printsCache {
		return
	}
	if err := json.NewEncoder(os.Stdout).Encode(cache); err != nil {
		log.Fatal(err)
	}
}
