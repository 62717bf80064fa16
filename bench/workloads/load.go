// The load generator, in the style of the OpenMessaging Benchmark: load COMMAND CONFIG_JSON.
//
//	fill   writes BacklogRecords records as fast as possible, and exits.
//	drain  reads BacklogRecords records from the start of the topic, and exits.
//	run    produces and consumes until standard input closes. It prints "ready" once records flow. The input lines
//	       "begin" and "end" delimit a measurement window, whose result is one line of JSON.
//
// The load is open loop: record n is due at n/Rate seconds, and its latency counts from then, even if backpressure
// delays the send. A window covers the records that were due in it, whenever they arrive.
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"log"
	"math"
	mathrand "math/rand"
	"os"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// See Load in catalog.ts.
var config struct {
	Brokers                                                  []string
	Topic, CaFile, Compression                               string
	Partitions, Producers, Groups, Rate                      int
	RecordBytes, BatchBytes, LingerMs, BacklogRecords        int
	TransactionMs, Keys, ChurnPartitions, SingleRoundSeconds int
}

// How long a closed window waits for its records before it reports them as missing.
const gracePeriod = 5 * time.Second

// A record counts as stalled if it takes this much longer than its producer deliberately holds it back.
const stallThreshold = 50 * time.Millisecond

var codecs = map[string]kgo.CompressionCodec{"": kgo.NoCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression()}

var ctx = context.Background()

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func newClient(options ...kgo.Opt) *kgo.Client {
	options = append(options, kgo.SeedBrokers(config.Brokers...), kgo.MetadataMinAge(200*time.Millisecond))
	if config.CaFile != "" {
		pem, err := os.ReadFile(config.CaFile)
		check(err)
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(pem)
		options = append(options, kgo.DialTLSConfig(&tls.Config{RootCAs: roots}))
	}
	client, err := kgo.NewClient(options...)
	check(err)
	return client
}

// Like Java's producer: acks=all, idempotent, with a buffer of 32 MiB.
func newProducer(options ...kgo.Opt) *kgo.Client {
	return newClient(append([]kgo.Opt{
		kgo.DefaultProduceTopic(config.Topic),
		kgo.ProducerLinger(time.Duration(config.LingerMs) * time.Millisecond),
		kgo.ProducerBatchMaxBytes(int32(config.BatchBytes)),
		kgo.ProducerBatchCompression(codecs[config.Compression]),
		kgo.MaxBufferedRecords((32 << 20) / config.RecordBytes),
	}, options...)...)
}

func newConsumer(options ...kgo.Opt) *kgo.Client {
	if config.TransactionMs > 0 {
		options = append(options, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	return newClient(append(options, kgo.ConsumeTopics(config.Topic), kgo.FetchMaxWait(500*time.Millisecond))...)
}

// The key is the sequence number, which the partitioner hashes to a pseudorandom partition. Where keys repeat, a header
// carries the number.
func newRecord(sequence int) *kgo.Record {
	record := &kgo.Record{Key: binary.BigEndian.AppendUint64(nil, uint64(sequence)), Value: values()[sequence%len(values())]}
	if config.Keys > 0 {
		record.Headers = []kgo.RecordHeader{{Key: "sequence", Value: record.Key}}
		record.Key = binary.BigEndian.AppendUint64(nil, uint64(sequence%config.Keys))
	}
	return record
}

func sequenceOf(record *kgo.Record) int {
	if config.Keys > 0 {
		return int(binary.BigEndian.Uint64(record.Headers[0].Value))
	}
	return int(binary.BigEndian.Uint64(record.Key))
}

// A codec would store random bytes as they are, and reduce a repeated value to almost nothing.
var values = sync.OnceValue(func() (all [][]byte) {
	if config.Compression == "" {
		value := make([]byte, config.RecordBytes)
		rand.Read(value)
		return [][]byte{value}
	}
	for range 4096 {
		var value []byte
		for len(value) < config.RecordBytes {
			value = fmt.Appendf(value, `{"item":"%x","quantity":%d},`, mathrand.Uint64(), mathrand.Intn(100))
		}
		all = append(all, value[:config.RecordBytes])
	}
	return
})

func fill() {
	producer := newProducer()
	for sequence := range config.BacklogRecords {
		producer.Produce(ctx, newRecord(sequence), func(_ *kgo.Record, err error) { check(err) })
	}
	check(producer.Flush(ctx))
}

func drain() {
	consumer := newConsumer()
	for read := 0; read < config.BacklogRecords; {
		fetches := consumer.PollFetches(ctx)
		check(fetches.Err())
		read += fetches.NumRecords()
	}
}

type load struct {
	start                                     time.Time
	acknowledged, failures, batches, requests atomic.Int64

	mutex sync.Mutex
	// The sequence number of the current window's first record.
	first int
	// By group, then by sequence number minus first. Zero means that the record has not arrived.
	latencies [][]time.Duration
}

func (l *load) OnProduceBatchWritten(kgo.BrokerMetadata, string, int32, kgo.ProduceBatchMetrics) {
	l.batches.Add(1)
}

func (l *load) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == kmsg.Produce.Int16() {
		l.requests.Add(1)
	}
}

func (l *load) dueTime(sequence int) time.Time {
	return l.start.Add(time.Duration(sequence) * time.Second / time.Duration(config.Rate))
}

func (l *load) nextDue() int {
	return int(math.Ceil(time.Since(l.start).Seconds() * float64(config.Rate)))
}

func (l *load) fail(err error) {
	if l.failures.Add(1) == 1 {
		log.Print(err)
	}
}

// Each producer has its own goroutine, so that one with a full buffer does not hold back the others.
func (l *load) produce(index int, ready func()) {
	options := []kgo.Opt{kgo.WithHooks(l)}
	if config.TransactionMs > 0 {
		options = append(options, kgo.TransactionalID(fmt.Sprint(config.Topic, "-", index)))
	}
	producer := newProducer(options...)
	var commitTime time.Time
	onResponse := func(_ *kgo.Record, err error) {
		if err != nil {
			l.fail(err)
			return
		}
		l.acknowledged.Add(1)
		ready()
	}
	for sequence := index; ; sequence += config.Producers {
		if config.Rate > 0 {
			time.Sleep(time.Until(l.dueTime(sequence)))
		}
		if config.TransactionMs > 0 && time.Now().After(commitTime) {
			// Both calls do nothing before the first transaction.
			check(producer.Flush(ctx))
			check(producer.EndTransaction(ctx, kgo.TryCommit))
			check(producer.BeginTransaction())
			commitTime = time.Now().Add(time.Duration(config.TransactionMs) * time.Millisecond)
		}
		producer.Produce(ctx, newRecord(sequence), onResponse)
	}
}

func churn() {
	client := newClient()
	for index := 0; ; index++ {
		topic := fmt.Sprint(config.Topic, ".", index)
		creation := kmsg.NewPtrCreateTopicsRequest()
		creation.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: int32(config.ChurnPartitions), ReplicationFactor: -1}}
		created, err := creation.RequestWith(ctx, client)
		check(err)
		check(kerr.ErrorForCode(created.Topics[0].ErrorCode))
		time.Sleep(time.Second)
		deletion := kmsg.NewPtrDeleteTopicsRequest()
		deletion.Topics = []kmsg.DeleteTopicsRequestTopic{{Topic: &topic}}
		deleted, err := deletion.RequestWith(ctx, client)
		check(err)
		check(kerr.ErrorForCode(deleted.Topics[0].ErrorCode))
	}
}

// A group starts at the end of the log, so it is ready only when every partition has delivered a record.
func (l *load) consume(group int, ready func()) {
	consumer := newConsumer(kgo.ConsumerGroup(fmt.Sprint(config.Topic, "-", group)), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
	seen := map[int32]bool{}
	for {
		fetches := consumer.PollFetches(ctx)
		now := time.Now()
		fetches.EachError(func(_ string, _ int32, err error) { l.fail(err) })
		l.mutex.Lock()
		fetches.EachRecord(func(record *kgo.Record) {
			seen[record.Partition] = true
			if sequence := sequenceOf(record); sequence >= l.first {
				if latency := l.slot(group, sequence); *latency == 0 {
					*latency = now.Sub(l.dueTime(sequence))
				}
			}
		})
		l.mutex.Unlock()
		if len(seen) == config.Partitions {
			ready()
		}
	}
}

// The caller holds the mutex.
func (l *load) slot(group, sequence int) *time.Duration {
	for len(l.latencies[group]) <= sequence-l.first {
		l.latencies[group] = append(l.latencies[group], 0)
	}
	return &l.latencies[group][sequence-l.first]
}

// A missing record counts with its current age, which is a lower bound of its latency.
func (l *load) latenciesBefore(end int) (latencies []time.Duration, missing int) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	for group := range config.Groups {
		for sequence := l.first; sequence < end; sequence++ {
			latency := *l.slot(group, sequence)
			if latency == 0 {
				latency = time.Since(l.dueTime(sequence))
				missing++
			}
			latencies = append(latencies, latency)
		}
	}
	return
}

// In milliseconds since the epoch.
type interval struct {
	StartMs int64 `json:"startMs"`
	EndMs   int64 `json:"endMs"`
}

// Merges the overlapping waits of stalled records. The latencies are those of one group, in sequence order.
func (l *load) stalls(latencies []time.Duration) []interval {
	stalls := []interval{}
	for index, latency := range latencies {
		if latency <= stallThreshold+time.Duration(config.LingerMs+config.TransactionMs)*time.Millisecond {
			continue
		}
		due := l.dueTime(l.first + index)
		wait := interval{due.UnixMilli(), due.Add(latency).UnixMilli()}
		if last := len(stalls) - 1; last >= 0 && wait.StartMs <= stalls[last].EndMs {
			stalls[last].EndMs = max(stalls[last].EndMs, wait.EndMs)
		} else {
			stalls = append(stalls, wait)
		}
	}
	return stalls
}

func (l *load) measure(untilEnd func()) map[string]any {
	// Growing these during a long round would pause the consumers.
	empty := make([][]time.Duration, config.Groups)
	for group := range empty {
		empty[group] = make([]time.Duration, 0, config.Rate*(config.SingleRoundSeconds+1))
	}
	l.mutex.Lock()
	l.first, l.latencies = l.nextDue(), empty
	l.mutex.Unlock()
	began, acknowledged, batches, requests := time.Now(), l.acknowledged.Load(), l.batches.Load(), l.requests.Load()
	untilEnd()
	end, seconds, deadline := l.nextDue(), time.Since(began).Seconds(), time.Now().Add(gracePeriod)
	result := map[string]any{
		"recordsPerSecond":  float64(l.acknowledged.Load()-acknowledged) / seconds,
		"batchesPerSecond":  float64(l.batches.Load()-batches) / seconds,
		"requestsPerSecond": float64(l.requests.Load()-requests) / seconds,
	}
	var latencies []time.Duration
	var missing int
	for {
		time.Sleep(50 * time.Millisecond)
		if latencies, missing = l.latenciesBefore(end); missing == 0 || time.Now().After(deadline) {
			break
		}
	}
	result["missing"], result["failures"] = float64(missing), float64(l.failures.Swap(0))
	result["totalRecords"] = l.acknowledged.Load()
	if len(latencies) > 0 {
		result["stallIntervals"] = l.stalls(latencies[:end-l.first])
		slices.Sort(latencies)
		result["maxMs"] = latencies[len(latencies)-1].Seconds() * 1000
		for name, permille := range map[string]int{"p50Ms": 500, "p99Ms": 990, "p999Ms": 999} {
			result[name] = latencies[len(latencies)*permille/1000].Seconds() * 1000
		}
	}
	return result
}

func run() {
	l := &load{start: time.Now(), first: math.MaxInt}
	var ready sync.WaitGroup
	ready.Add(config.Producers + config.Groups)
	for index := range config.Producers {
		go l.produce(index, sync.OnceFunc(ready.Done))
	}
	for group := range config.Groups {
		go l.consume(group, sync.OnceFunc(ready.Done))
	}
	ready.Wait()
	if config.ChurnPartitions > 0 {
		go churn()
	}
	fmt.Println("ready")
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		check(json.NewEncoder(os.Stdout).Encode(l.measure(func() { input.Scan() })))
	}
}

func main() {
	// The client shares the machine with the brokers, so it trades memory for CPU time.
	debug.SetGCPercent(400)
	check(json.Unmarshal([]byte(os.Args[2]), &config))
	map[string]func(){"fill": fill, "drain": drain, "run": run}[os.Args[1]]()
}
