// Command load creates loads that etcd's own benchmark does not have, and prints reports of the same form.
//
//	load grant       grants leases as fast as they are answered
//	load first-read  waits for the first answer to a linearizable read
//	load steady      puts at a fixed rate until its standard input ends, watched by others
//	load fan-out     puts a key that all watchers watch, until they have had all of it
//	load hold        keeps watchers of a key each, until its standard input ends
//	load fill        puts the keys that the next loads read
//	load list        reads all of them, by one stream or by pages
//	load mix         updates, lists and watches them, as Kubernetes does
//	load overwrite   overwrites them under watch, and compacts regularly; with --rate, at a fixed rate
//	load update      updates them conditionally, under a watcher with prev_kv
//	load catch-up    watches the last --total of those updates with prev_kv
//	load compact     compacts physically up to the current revision
//	load slowest-put puts at a fixed rate until its standard input ends, after a warm-up of --total puts
//	load sorted      reads the first ten of them in some order
//	load stall       puts at a fixed rate until its standard input ends, and reports the longest stall
//	load writers     puts with etcd's client until its standard input ends, and reports errors and the longest stall
//	load scatter     puts new keys in no order, a hundred a transaction
//	load connect     connects all clients at once, and reads a key with each
//	load watch       creates watchers of many keys, and puts the keys until all have had their events
//	load leases      grants leases with a key each, renews them five times, and revokes them
//	load mutex       queues waiters on one lock with concurrency.Mutex, and passes it through all of them
//	load lock        does the same with the Lock service
//
// The TLS flags apply to connect, watch, fan-out, hold, fill, list, mix, overwrite, update, catch-up, compact,
// slowest-put, sorted and stall.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

func main() {
	if len(os.Args) < 2 {
		fatal(fmt.Errorf("usage: load grant|first-read|steady|fan-out|hold|fill|list|mix|overwrite|update|catch-up|compact|slowest-put|sorted|stall|writers|scatter|connect|watch|leases|mutex|lock"))
	}
	flags := flag.NewFlagSet("load", flag.ExitOnError)
	endpoints := flags.String("endpoints", "", "of the cluster, separated by commas")
	conns := flags.Int("conns", 1, "connections")
	clients := flags.Int("clients", 1, "requests under way")
	total := flags.Int("total", 10000, "requests")
	rate := flags.Int("rate", 0, "requests a second")
	reads := flags.Bool("reads", false, "every other request of overwrite is a linearizable get")
	sortBy := flags.String("sort-by", "MOD", "order of sorted: KEY, VERSION, CREATE, MOD or VALUE")
	watchers := flags.Int("watchers", 0, "watchers")
	keys := flags.Int("keys", 10000, "keys of a list")
	txnOps := flags.Int("txn-ops", 1, "puts in each request of fill")
	valueBytes := flags.Int("value-bytes", 1024, "length of the values; 0 for mixed lengths")
	content := flags.String("values", "pattern", "content of the values: pattern, random or json")
	page := flags.Int("page", 0, "keys of a page; 0 for a stream")
	compactEvery := flags.Int64("compact-every", 2500, "revisions between compactions; 0 for none")
	retain := flags.Int64("retain", 10000, "revisions that a compaction keeps")
	caFile := flags.String("cacert", "", "CA certificate; enables TLS")
	certFile := flags.String("cert", "", "client certificate")
	keyFile := flags.String("key", "", "key of the client certificate")
	rootCertFile := flags.String("root-cert", "", "client certificate for compactions")
	rootKeyFile := flags.String("root-key", "", "key of the client certificate for compactions")
	flags.Parse(os.Args[2:])
	var err error
	userCredentials, err = loadCredentials(*caFile, *certFile, *keyFile)
	fatal(err)
	values, err := newValueSpec(*content, *valueBytes)
	fatal(err)
	targets := strings.Split(*endpoints, ",")
	switch os.Args[1] {
	case "grant":
		fatal(grant(targets, *conns, *clients, *total))
	case "first-read":
		fatal(firstRead(targets[0]))
	case "steady":
		fatal(steady(targets, *conns, *rate, *watchers))
	case "fan-out":
		fatal(fanOut(targets[0], *conns, *clients, *watchers, *total))
	case "hold":
		fatal(hold(targets[0], *conns, *watchers))
	case "fill":
		fatal(fill(targets[0], *clients, *keys, *txnOps, values))
	case "list":
		fatal(lists(targets, *clients, *page, *keys, *total))
	case "mix":
		fatal(mix(targets[0], *clients, *watchers, *keys, *valueBytes, *total))
	case "overwrite":
		root, err := loadCredentials(*caFile, *rootCertFile, *rootKeyFile)
		fatal(err)
		load := overwriteLoad{
			endpoints: targets, conns: *conns, clients: *clients, watchers: *watchers, keys: *keys,
			values: values, compactEvery: *compactEvery, retain: *retain, root: root, rate: *rate, reads: *reads,
		}
		fatal(load.run(*total))
	case "update":
		fatal(updateRandomKeys(targets[0], *clients, *keys, *total, values))
	case "catch-up":
		fatal(catchUp(targets[0], *total))
	case "compact":
		fatal(withKV(targets[0], compactAll))
	case "slowest-put":
		fatal(slowestPut(targets[0], *rate, *total))
	case "sorted":
		fatal(sorted(targets[0], *sortBy, *total))
	case "stall":
		fatal(stall(targets, *rate))
	case "writers":
		fatal(writers(targets, *clients, flags.Arg(0)))
	case "scatter":
		fatal(scatter(targets[0], *clients, *keys))
	case "connect":
		fatal(connectAll(targets[0], *total))
	case "watch":
		fatal(watchMany(targets[0], *conns, *clients, *total, *keys))
	case "leases":
		fatal(renewMany(targets[0], *conns, *clients, *total))
	case "mutex":
		fatal(contend(targets[0], *conns, *total, lockWithMutex))
	case "lock":
		fatal(contend(targets[0], *conns, *total, lockWithService))
	default:
		fatal(fmt.Errorf("unknown load %q", os.Args[1]))
	}
}

func fatal(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func grant(endpoints []string, conns, clients, total int) error {
	pool := make([]*clientv3.Client, conns)
	for i := range pool {
		config := clientv3.Config{Endpoints: endpoints, DialTimeout: 10 * time.Second}
		client, err := clientv3.New(config)
		if err != nil {
			return err
		}
		defer client.Close()
		pool[i] = client
	}
	var failed atomic.Pointer[error]
	var next atomic.Int64
	took := make([]time.Duration, total)
	var wg sync.WaitGroup
	start := time.Now()
	for i := range clients {
		wg.Add(1)
		go func(client *clientv3.Client) {
			defer wg.Done()
			for {
				at := int(next.Add(1)) - 1
				if at >= total {
					return
				}
				begin := time.Now()
				if _, err := client.Grant(context.Background(), 600); err != nil {
					failed.Store(&err)
					return
				}
				took[at] = time.Since(begin)
			}
		}(pool[i%conns])
	}
	wg.Wait()
	if err := failed.Load(); err != nil {
		return *err
	}
	report(time.Since(start), total, took)
	return nil
}

func report(elapsed time.Duration, operations int, took []time.Duration) {
	sort.Slice(took, func(i, j int) bool { return took[i] < took[j] })
	at := func(share float64) float64 { return took[int(share*float64(len(took)-1))].Seconds() }
	fmt.Printf("Summary:\n  Total: %v secs.\n", elapsed.Seconds())
	fmt.Printf("  Slowest: %v secs.\n", took[len(took)-1].Seconds())
	fmt.Printf("  Requests/sec: %v\n", float64(operations)/elapsed.Seconds())
	fmt.Printf("  50%% in %v secs.\n  99%% in %v secs.\n", at(0.5), at(0.99))
}

// firstRead dials repeatedly, because gRPC's own reconnection would back off for too long.
func firstRead(endpoint string) error {
	for begin := time.Now(); time.Since(begin) < 5*time.Minute; time.Sleep(5 * time.Millisecond) {
		if tryRead(endpoint) {
			return nil
		}
	}
	return fmt.Errorf("no answer from %s", endpoint)
}

func tryRead(endpoint string) bool {
	conn, err := grpc.NewClient(endpoint, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return false
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	_, err = pb.NewKVClient(conn).Range(ctx, &pb.RangeRequest{Key: []byte("first-read")})
	return err == nil
}
