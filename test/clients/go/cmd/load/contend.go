package main

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
)

const lockName = "lock"

// locker waits for the lock, and returns the function that releases it.
type locker func(context.Context, *concurrency.Session) (func() error, error)

func lockWithMutex(ctx context.Context, session *concurrency.Session) (func() error, error) {
	mutex := concurrency.NewMutex(session, lockName)
	return func() error { return mutex.Unlock(ctx) }, mutex.Lock(ctx)
}

func lockWithService(ctx context.Context, session *concurrency.Session) (func() error, error) {
	service := v3lockpb.NewLockClient(session.Client().ActiveConnection())
	held, err := service.Lock(ctx, &v3lockpb.LockRequest{Name: []byte(lockName), Lease: int64(session.Lease())})
	return func() error {
		_, err := service.Unlock(ctx, &v3lockpb.UnlockRequest{Key: held.Key})
		return err
	}, err
}

// newClients returns clients that stay open until the process exits.
func newClients(endpoint string, count int) ([]*clientv3.Client, error) {
	pool := make([]*clientv3.Client, count)
	return pool, inParallel(count, func(i int) (err error) {
		pool[i], err = clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, DialTimeout: 10 * time.Second})
		return err
	})
}

// contend queues all waiters behind a holder. It reports them, with the time from each holder to the next.
func contend(endpoint string, conns, waiters int, lock locker) error {
	pool, err := newClients(endpoint, conns)
	if err != nil {
		return err
	}
	ctx := context.Background()
	start := time.Now()
	sessions := make([]*concurrency.Session, waiters+1)
	err = inParallel(len(sessions), func(i int) (err error) {
		sessions[i], err = concurrency.NewSession(pool[i%conns])
		return err
	})
	if err != nil {
		return err
	}
	release, err := lock(ctx, sessions[waiters])
	if err != nil {
		return err
	}
	// The times at which the lock was passed on, starting with its first release.
	passed := make([]time.Time, waiters+1)
	var turn atomic.Int64
	var isHeld atomic.Bool
	// An error ends the process, because the other waiters would never finish.
	inParallel(waiters+1, func(i int) error {
		if i == waiters {
			fatal(waitForQueue(ctx, pool[0], waiters+1))
			passed[0] = time.Now()
			fatal(release())
			return nil
		}
		release, err := lock(ctx, sessions[i])
		fatal(err)
		if isHeld.Swap(true) {
			fatal(errors.New("two waiters hold the lock"))
		}
		passed[turn.Add(1)] = time.Now()
		isHeld.Store(false)
		fatal(release())
		return nil
	})
	if err := inParallel(len(sessions), func(i int) error { return sessions[i].Close() }); err != nil {
		return err
	}
	took := make([]time.Duration, waiters)
	for i := range took {
		took[i] = passed[i+1].Sub(passed[i])
	}
	report(time.Since(start), waiters, took)
	return nil
}

func waitForQueue(ctx context.Context, client *clientv3.Client, length int) error {
	for ; ; time.Sleep(100 * time.Millisecond) {
		response, err := client.Get(ctx, lockName+"/", clientv3.WithPrefix(), clientv3.WithCountOnly())
		if err != nil || response.Count >= int64(length) {
			return err
		}
	}
}
