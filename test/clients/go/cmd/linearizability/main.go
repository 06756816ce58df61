// Command linearizability sends gets, puts and compare-and-swaps to every endpoint until its stdin closes, and then
// checks the history with Porcupine. It prints the number of operations that each endpoint completed. With --recorded,
// it checks another client's history, which it reads from stdin.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	keys               = 4
	clientsPerEndpoint = 2
)

// request reads a key. It also writes value, unless that is empty, or isSwap is set and the key does not hold expected.
type request struct {
	key, value, expected string
	isSwap, isDelete     bool
}

// response holds the value that the key had before the request.
type response struct {
	previous  string
	isUnknown bool
}

var model = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		byKey := map[string][]porcupine.Operation{}
		for _, operation := range history {
			key := operation.Input.(request).key
			byKey[key] = append(byKey[key], operation)
		}
		var parts [][]porcupine.Operation
		for _, part := range byKey {
			parts = append(parts, part)
		}
		return parts
	},
	Init: func() any { return "" },
	Step: func(state, input, output any) (bool, any) {
		in, out := input.(request), output.(response)
		isLegal := out.isUnknown || out.previous == state
		if in.isDelete {
			return isLegal, ""
		}
		if in.value == "" || (in.isSwap && in.expected != state) {
			return isLegal, state
		}
		return isLegal, in.value
	},
}

var start = time.Now()

func main() {
	endpoints := flag.String("endpoints", "", "of the cluster, separated by commas")
	isRecorded := flag.Bool("recorded", false, "check the history on stdin")
	flag.Parse()
	if *isRecorded {
		json.NewEncoder(os.Stdout).Encode(map[string]any{"result": check(readHistory(os.Stdin))})
		return
	}
	ctx, stop := context.WithCancel(context.Background())
	var mu sync.Mutex
	var clients sync.WaitGroup
	var history []porcupine.Operation
	completed := map[string]int{}
	for id, endpoint := range slices.Repeat(strings.Split(*endpoints, ","), clientsPerEndpoint) {
		clients.Go(func() {
			operations, count := runClient(ctx, id, endpoint)
			mu.Lock()
			defer mu.Unlock()
			history = append(history, operations...)
			completed[endpoint] += count
		})
	}
	io.Copy(io.Discard, os.Stdin)
	stop()
	clients.Wait()
	json.NewEncoder(os.Stdout).Encode(map[string]any{"result": check(history), "completed": completed})
}

func check(history []porcupine.Operation) porcupine.CheckResult {
	return porcupine.CheckOperationsTimeout(model, withoutUnobserved(history), 2*time.Minute)
}

func runClient(ctx context.Context, id int, endpoint string) (history []porcupine.Operation, completed int) {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, Logger: zap.NewNop()})
	if err != nil {
		panic(err)
	}
	defer client.Close()
	seen := map[string]string{}
	for i := 0; ctx.Err() == nil; i++ {
		in := request{key: fmt.Sprint("/linearizable/", rand.IntN(keys))}
		if rand.IntN(2) == 0 {
			in.value, in.expected = fmt.Sprint(id, "-", i), seen[in.key]
			in.isSwap = in.expected != "" && rand.IntN(2) == 0
		}
		operation := porcupine.Operation{ClientId: id, Input: in, Call: int64(time.Since(start))}
		previous, err := send(client, in)
		operation.Output, operation.Return = response{previous, err != nil}, int64(time.Since(start))
		if err == nil {
			seen[in.key] = previous
			completed++
		} else {
			// A write may take effect at any time after it has failed.
			operation.Return = math.MaxInt64
			time.Sleep(100 * time.Millisecond)
		}
		history = append(history, operation)
		time.Sleep(20 * time.Millisecond)
	}
	return history, completed
}

func send(client *clientv3.Client, in request) (previous string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	var kvs []*mvccpb.KeyValue
	switch {
	case in.value == "":
		response, err := client.Get(ctx, in.key)
		if err != nil {
			return "", err
		}
		kvs = response.Kvs
	case in.isSwap:
		isExpected := clientv3.Compare(clientv3.Value(in.key), "=", in.expected)
		get := clientv3.OpGet(in.key)
		response, err := client.Txn(ctx).If(isExpected).Then(get, clientv3.OpPut(in.key, in.value)).Else(get).Commit()
		if err != nil {
			return "", err
		}
		kvs = response.Responses[0].GetResponseRange().Kvs
	default:
		response, err := client.Put(ctx, in.key, in.value, clientv3.WithPrevKV())
		if err != nil || response.PrevKv == nil {
			return "", err
		}
		kvs = append(kvs, response.PrevKv)
	}
	if len(kvs) == 0 {
		return "", nil
	}
	return string(kvs[0].Value), nil
}

// withoutUnobserved drops the failed requests whose value nobody has read. They cannot make a history linearizable, and
// each would double the search. Deletes stay, because a missing key does not tell which of them took effect.
func withoutUnobserved(history []porcupine.Operation) []porcupine.Operation {
	observed := map[string]bool{}
	for _, operation := range history {
		observed[operation.Output.(response).previous] = true
	}
	delete(observed, "")
	return slices.DeleteFunc(history, func(operation porcupine.Operation) bool {
		in := operation.Input.(request)
		return operation.Output.(response).isUnknown && !in.isDelete && !observed[in.value]
	})
}
