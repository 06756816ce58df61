// Command availability puts, gets and watches with clientv3 on all endpoints. Calls start at a fixed rate, so a member that
// holds one back does not delay the next, and the watches always have events to deliver.
//
// For each line on stdin, it prints what each client has seen since the previous line, as JSON.
// ../../../java/Availability.java does the same with jetcd.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc/metadata"
)

const (
	callInterval = 200 * time.Millisecond
	callTimeout  = 5 * time.Second
	dialTimeout  = 30 * time.Second
	// The balancer takes the members in turn, so each serves some of the watches.
	watchesPerEndpoint = 2
)

type report struct {
	Client    string   `json:"client"`
	Calls     int      `json:"calls"`
	Errors    []string `json:"errors"`
	SilenceMs int64    `json:"silenceMs"`
}

type caller struct {
	name   string
	client *clientv3.Client

	mu         sync.Mutex
	calls      int
	errors     []string
	lastEvents []time.Time
	silence    time.Duration
}

func main() {
	endpoints := flag.String("endpoints", "", "of the cluster, separated by commas")
	user := flag.String("user", "", "the name and password of a second client")
	var files transport.TLSInfo
	flag.StringVar(&files.CertFile, "cert", "", "client certificate")
	flag.StringVar(&files.KeyFile, "key", "", "key of the client certificate")
	flag.StringVar(&files.TrustedCAFile, "cacert", "", "CA file")
	flag.Parse()
	config := clientv3.Config{Endpoints: strings.Split(*endpoints, ","), DialTimeout: dialTimeout, Logger: zap.NewNop()}
	if !files.Empty() {
		var err error
		if config.TLS, err = files.ClientConfig(); err != nil {
			log.Fatal(err)
		}
	}
	callers := []*caller{start("Go", config)}
	if *user != "" {
		config.Username, config.Password = *user, *user
		callers = append(callers, start("Go with a password", config))
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var reports []report
		for _, each := range callers {
			reports = append(reports, each.takeReport())
		}
		if err := json.NewEncoder(os.Stdout).Encode(reports); err != nil {
			log.Fatal(err)
		}
	}
}

func start(name string, config clientv3.Config) *caller {
	client, err := clientv3.New(config)
	if err != nil {
		log.Fatal(err)
	}
	c := &caller{name: name, client: client}
	if err := c.reachAllMembers(); err != nil {
		log.Fatal(err)
	}
	c.lastEvents = make([]time.Time, watchesPerEndpoint*len(config.Endpoints))
	for i := range c.lastEvents {
		// Watches share a stream unless their metadata differs.
		ctx := metadata.AppendToOutgoingContext(context.Background(), "watch", strconv.Itoa(i))
		responses := client.Watch(ctx, name, clientv3.WithCreatedNotify())
		<-responses
		c.lastEvents[i] = time.Now()
		go c.follow(i, responses)
	}
	go func() {
		for range time.Tick(callInterval) {
			go c.call("put", clientv3.OpPut(name, "value"))
			go c.call("get", clientv3.OpGet(name))
		}
	}()
	return c
}

// reachAllMembers waits for the connections, because the balancer skips those that are not ready.
func (c *caller) reachAllMembers() error {
	ctx, cancel := context.WithTimeout(context.Background(), dialTimeout)
	defer cancel()
	for members := map[uint64]bool{}; len(members) < len(c.client.Endpoints()); time.Sleep(callInterval / 10) {
		response, err := c.client.Get(ctx, c.name)
		if err != nil {
			return err
		}
		members[response.Header.MemberId] = true
	}
	return nil
}

func (c *caller) call(name string, op clientv3.Op) {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	_, err := c.client.Do(ctx, op)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.calls++
	if err != nil {
		c.errors = append(c.errors, fmt.Sprintf("%s: %v", name, err))
	}
}

func (c *caller) follow(i int, responses clientv3.WatchChan) {
	var err error
	for response := range responses {
		if err = response.Err(); len(response.Events) == 0 {
			continue
		}
		c.mu.Lock()
		c.silence = max(c.silence, time.Since(c.lastEvents[i]))
		c.lastEvents[i] = time.Now()
		c.mu.Unlock()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.errors = append(c.errors, fmt.Sprintf("watch: %v", err))
}

func (c *caller) takeReport() report {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, last := range c.lastEvents {
		c.silence = max(c.silence, time.Since(last))
		c.lastEvents[i] = time.Now()
	}
	taken := report{c.name, c.calls, append([]string{}, c.errors...), c.silence.Milliseconds()}
	c.calls, c.errors, c.silence = 0, nil, 0
	return taken
}
