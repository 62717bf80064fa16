/** A first record with each common client. `ADDRESS` is replaced by the real address. */
export interface Snippet {
  readonly id: string
  readonly title: string
  readonly code: string
}

const kafkajs = `import { Kafka } from 'kafkajs'

const producer = new Kafka({ brokers: ['ADDRESS'] }).producer()
await producer.connect()
await producer.send({ topic: 'hello', messages: [{ value: 'hello' }] })
await producer.disconnect()`

const ottla = `import { Kafka } from 'ottla/client'

const kafka = new Kafka({ brokers: ['ADDRESS'] })
try {
  await kafka.producer().send('hello', { value: 'hello' })
} finally {
  await kafka.close()
}`

const java = `var config = Map.<String, Object>of("bootstrap.servers", "ADDRESS");
try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
  producer.send(new ProducerRecord<>("hello", "hello"));
}`

const spring = `spring.kafka.bootstrap-servers=ADDRESS`

const python = `from confluent_kafka import Producer

producer = Producer({"bootstrap.servers": "ADDRESS"})
producer.produce("hello", "hello")
producer.flush()`

const go = `client, _ := kgo.NewClient(kgo.SeedBrokers("ADDRESS"), kgo.AllowAutoTopicCreation())
defer client.Close()
client.ProduceSync(ctx, &kgo.Record{Topic: "hello", Value: []byte("hello")})`

const dotnet = `var config = new ProducerConfig { BootstrapServers = "ADDRESS" };
using var producer = new ProducerBuilder<Null, string>(config).Build();
await producer.ProduceAsync("hello", new Message<Null, string> { Value = "hello" });`

export const snippets: readonly Snippet[] = [
  { id: '', title: 'Terminal', code: 'echo hello | COMMAND produce hello -b ADDRESS' },
  { id: 'kafkajs', title: 'KafkaJS', code: kafkajs },
  { id: 'ottla', title: 'TypeScript', code: ottla },
  { id: 'java', title: 'Java', code: java },
  { id: 'spring', title: 'Spring', code: spring },
  { id: 'python', title: 'Python', code: python },
  { id: 'go', title: 'Go', code: go },
  { id: 'dotnet', title: '.NET', code: dotnet },
]
