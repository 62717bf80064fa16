// Drives the coordinators of a broker with franz-go, and prints one line of JSON. bench/coordinators.ts builds it.
// franz-go speaks the newest protocols, and hundreds of its clients need little processor time.
//
//	transactions BROKER TOPIC PRODUCERS SECONDS   each producer commits one transaction after the other
//	classic BROKER TOPIC MEMBERS                  the members join a new group at once; TOPIC has one partition for each
//	consumer BROKER TOPIC MEMBERS                 the same with the protocol of KIP-848
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const recordBytes = 100
const limit = 2 * time.Minute

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Writes one record to each of two partitions, and commits.
func transact(client *kgo.Client, value []byte) {
	check(client.BeginTransaction())
	records := []*kgo.Record{{Partition: 0, Value: value}, {Partition: 1, Value: value}}
	check(client.ProduceSync(context.Background(), records...).FirstErr())
	check(client.EndTransaction(context.Background(), kgo.TryCommit))
}

func transactions(broker, topic string, producers int, duration time.Duration) {
	value := make([]byte, recordBytes)
	var committed atomic.Int64
	var ready, done sync.WaitGroup
	var over atomic.Bool
	for index := range producers {
		client := must(kgo.NewClient(
			kgo.SeedBrokers(broker),
			kgo.TransactionalID(fmt.Sprintf("%s-%d", topic, index)),
			kgo.DefaultProduceTopic(topic),
			kgo.RecordPartitioner(kgo.ManualPartitioner()),
			kgo.ProducerBatchCompression(kgo.NoCompression()),
			kgo.ProducerLinger(0),
		))
		ready.Add(1)
		done.Go(func() {
			// The first transaction also connects, and gets a producer id.
			transact(client, value)
			ready.Done()
			ready.Wait()
			for !over.Load() {
				transact(client, value)
				committed.Add(1)
			}
		})
	}
	ready.Wait()
	began := time.Now()
	time.Sleep(duration)
	count, seconds := committed.Load(), time.Since(began).Seconds()
	over.Store(true)
	done.Wait()
	fmt.Printf("{\"count\":%d,\"perSecond\":%.1f}\n", committed.Load(), float64(count)/seconds)
}

// The group is stable when each member has exactly one partition.
func group(broker, topic string, members int, protocol ...kgo.Opt) {
	var lock sync.Mutex
	owned := make([]int, members)
	withOne := 0
	stable := make(chan struct{}, 1)
	change := func(member, sign int) func(context.Context, *kgo.Client, map[string][]int32) {
		return func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
			lock.Lock()
			defer lock.Unlock()
			if owned[member] == 1 {
				withOne--
			}
			owned[member] += sign * len(partitions[topic])
			if owned[member] == 1 {
				withOne++
			}
			if withOne == members && len(stable) == 0 {
				stable <- struct{}{}
			}
		}
	}
	name := fmt.Sprintf("group-%d", time.Now().UnixNano())
	clients := make([]*kgo.Client, members)
	began := time.Now()
	for member := range members {
		clients[member] = must(kgo.NewClient(append(protocol,
			kgo.SeedBrokers(broker),
			kgo.ConsumerGroup(name),
			kgo.ConsumeTopics(topic),
			kgo.DisableAutoCommit(),
			kgo.OnPartitionsAssigned(change(member, 1)),
			kgo.OnPartitionsRevoked(change(member, -1)),
			kgo.OnPartitionsLost(change(member, -1)),
		)...))
		clients[member].PauseFetchTopics(topic)
	}
	select {
	case <-stable:
		fmt.Printf("{\"seconds\":%.3f}\n", time.Since(began).Seconds())
	case <-time.After(limit):
		log.Fatalf("the group is not stable after %v", limit)
	}
	// The members leave, so that their timeouts do not disturb the next measurement.
	var left sync.WaitGroup
	for _, client := range clients {
		left.Go(client.Close)
	}
	left.Wait()
}

func main() {
	if len(os.Args) < 5 {
		log.Fatal("usage: see the top of bench/coordinators.go")
	}
	broker, topic, count := os.Args[2], os.Args[3], must(strconv.Atoi(os.Args[4]))
	switch {
	case os.Args[1] == "transactions" && len(os.Args) == 6:
		transactions(broker, topic, count, must(time.ParseDuration(os.Args[5]+"s")))
	case os.Args[1] == "classic":
		group(broker, topic, count, kgo.Balancers(kgo.RangeBalancer()))
	case os.Args[1] == "consumer":
		group(broker, topic, count, kgo.Balancers(kgo.StickyBalancer()), kgo.ServerSideBalancer())
	default:
		log.Fatal("usage: see the top of bench/coordinators.go")
	}
}
