// Command application writes, watches and holds a lock with clientv3 until its stdin closes. It then checks that no
// acknowledged write is lost, that the watch had no gap, and that it never lost the lock.
//
// For each line on stdin, it prints the longest time without an acknowledged write since the previous line.
package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
)

const (
	writeInterval  = 20 * time.Millisecond
	requestTimeout = 10 * time.Second
	sessionTTL     = 15
)

func main() {
	endpoints := flag.String("endpoints", "", "of the cluster, separated by commas")
	prefix := flag.String("prefix", "/app/", "of all keys")
	var files transport.TLSInfo
	flag.StringVar(&files.TrustedCAFile, "cacert", "", "CA file")
	flag.StringVar(&files.CertFile, "cert", "", "client certificate")
	flag.StringVar(&files.KeyFile, "key", "", "key of the client certificate")
	flag.Parse()
	if err := run(strings.Split(*endpoints, ","), files, *prefix); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// application records the revision of every key, as its put was acknowledged and as the watch reported it.
type application struct {
	client *clientv3.Client
	prefix string

	mu           sync.Mutex
	acknowledged map[string]int64
	watched      map[string]int64
	lastWrite    time.Time
	longestStall time.Duration
	problems     []error
}

func run(endpoints []string, files transport.TLSInfo, prefix string) error {
	tls, err := files.ClientConfig()
	if err != nil {
		return err
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, TLS: tls, DialTimeout: requestTimeout, Logger: zap.NewNop()})
	if err != nil {
		return err
	}
	defer client.Close()
	session, err := concurrency.NewSession(client, concurrency.WithTTL(sessionTTL))
	if err != nil {
		return fmt.Errorf("session: %w", err)
	}
	lock := concurrency.NewMutex(session, prefix+"lock")
	if err := lock.Lock(context.Background()); err != nil {
		return fmt.Errorf("lock: %w", err)
	}
	app := &application{client: client, prefix: prefix + "log/", lastWrite: time.Now()}
	app.acknowledged, app.watched = map[string]int64{}, map[string]int64{}
	go app.watch(lock.Header().Revision + 1)
	stop := make(chan struct{})
	go app.reportStalls(stop)
	fmt.Println("ready")
	app.write(lock, stop)
	select {
	case <-session.Done():
		return errors.New("the session has ended")
	default:
		return app.verify()
	}
}

func (a *application) report(format string, args ...any) {
	a.problems = append(a.problems, fmt.Errorf(format, args...))
}

func (a *application) reportStalls(stop chan<- struct{}) {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		a.mu.Lock()
		stall := max(a.longestStall, time.Since(a.lastWrite))
		fmt.Printf("{\"stallMs\":%d,\"writes\":%d}\n", stall.Milliseconds(), len(a.acknowledged))
		a.longestStall = 0
		a.mu.Unlock()
	}
	close(stop)
}

// write starts puts at a fixed rate, so one that a stopped member has lost does not delay the next.
func (a *application) write(lock *concurrency.Mutex, stop <-chan struct{}) {
	var pending sync.WaitGroup
	defer pending.Wait()
	ticker := time.NewTicker(writeInterval)
	defer ticker.Stop()
	for i := 0; ; i++ {
		select {
		case <-stop:
			return
		case <-ticker.C:
			pending.Go(func() { a.put(lock, a.prefix+strconv.Itoa(i)) })
		}
	}
}

func (a *application) put(lock *concurrency.Mutex, key string) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	response, err := a.client.Txn(ctx).If(lock.IsOwner()).Then(clientv3.OpPut(key, key)).Commit()
	if err != nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if !response.Succeeded {
		a.report("the lock was lost by revision %d", response.Header.Revision)
		return
	}
	a.acknowledged[key] = response.Header.Revision
	a.longestStall = max(a.longestStall, time.Since(a.lastWrite))
	a.lastWrite = time.Now()
}

func (a *application) watch(start int64) {
	last := start - 1
	for response := range a.client.Watch(context.Background(), a.prefix, clientv3.WithPrefix(), clientv3.WithRev(start)) {
		a.mu.Lock()
		if err := response.Err(); err != nil {
			a.report("the watch has failed: %w", err)
		}
		for _, event := range response.Events {
			key, revision := string(event.Kv.Key), event.Kv.ModRevision
			if _, isRepeated := a.watched[key]; isRepeated || revision <= last {
				a.report("the watch reported %s at revision %d after %d", key, revision, last)
			}
			a.watched[key], last = revision, revision
		}
		a.mu.Unlock()
	}
}

func (a *application) verify() error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	response, err := a.client.Get(ctx, a.prefix, clientv3.WithPrefix())
	if err != nil {
		return fmt.Errorf("final read: %w", err)
	}
	for ctx.Err() == nil && a.watchedCount() < len(response.Kvs) {
		time.Sleep(writeInterval)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	stored := map[string]int64{}
	for _, kv := range response.Kvs {
		key := string(kv.Key)
		stored[key] = kv.ModRevision
		if a.watched[key] != kv.ModRevision {
			a.report("the watch missed %s at revision %d", key, kv.ModRevision)
		}
	}
	for key, revision := range a.acknowledged {
		if stored[key] != revision {
			a.report("%s was acknowledged at revision %d, and is stored at %d", key, revision, stored[key])
		}
	}
	return errors.Join(a.problems[:min(len(a.problems), 10)]...)
}

func (a *application) watchedCount() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.watched)
}
