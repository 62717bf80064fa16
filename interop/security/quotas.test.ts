// Limits clients that know nothing of Ottla, and reads the metrics that they report about themselves: the Java client
// 4.4.0 and librdkafka. Kafka's own tools set the quotas and the subscription.
import { afterAll, test } from 'vitest'
import { jars, pythonModules } from '../harness/cache.ts'
import { runCommand, startChild, stopChild, until } from '../harness/process.ts'
import { freshDev } from '../harness/targets/ottla.ts'
import { CONFIGS, TOOL_JVM, Tools } from '../harness/tools.ts'

const RECORDS = 28
const RECORD_BYTES = 10_000
/** Far below the speed of a client on a busy machine, so that the broker must always slow it down. */
const BYTES_PER_SECOND = 20_000
/** A client may at first send what it is allowed in 11 windows of a second. */
const BURST_BYTES = 11 * BYTES_PER_SECOND

const LATENCY = 'org_apache_kafka_producer_request_latency_avg'
/** librdkafka has this metric for each broker. */
const NODE_LATENCY = 'org_apache_kafka_producer_node_request_latency_avg'

const server = await freshDev()
const tools = new Tools()
const { http } = JSON.parse(server.output()) as { http: string }

async function configure(type: string, name: string, config: string): Promise<void> {
  const who = ['--bootstrap-server', server.bootstrap, '--entity-type', type, '--entity-name', name]
  const { code, stdout, stderr } = await tools.run(CONFIGS, ['--alter', ...who, '--add-config', config])
  if (code !== 0) throw new Error(`kafka-configs: ${stdout}${stderr}`)
}

/** Waits until the broker shows a positive value of the metric for this client. */
async function reported(metric: string, clientId: string): Promise<void> {
  let page = ''
  await until(
    `${clientId} reports ${metric}`,
    180_000,
    async () => {
      page = await (await fetch(`${http}/metrics`)).text()
      const line = page
        .split('\n')
        .find((one) => one.startsWith(`${metric}{`) && one.includes(`client_id="${clientId}"`))
      return Number(line?.split(' ').at(-1) ?? 0) > 0 ? true : undefined
    },
    () =>
      page
        .split('\n')
        .filter((line) => line.startsWith('org_'))
        .join('\n'),
  )
}

/**
 * The arguments of `java` for Kafka's ProducerPerformance. It prints its metrics at the end. -1 is as fast as it can.
 */
function javaProducer(clientId: string, records: number, perSecond: number): string[] {
  const props = [`bootstrap.servers=${server.bootstrap}`, `client.id=${clientId}`, 'batch.size=20000']
  const amount = ['--num-records', records, '--record-size', RECORD_BYTES, '--throughput', perSecond].map(String)
  const path = jars('server-4.4.0')
  const main = 'org.apache.kafka.tools.ProducerPerformance'
  return [
    ...TOOL_JVM,
    '-cp',
    path,
    main,
    '--topic',
    clientId,
    ...amount,
    '--print-metrics',
    '--producer-props',
    ...props,
  ]
}

/** The client runs until it has reported the metric. A client that ends by itself may end before its first report. */
async function reports(metric: string, clientId: string, command: string, args: readonly string[]): Promise<void> {
  const child = startChild(command, args)
  try {
    await reported(metric, clientId)
  } finally {
    await stopChild(child)
  }
}

const RDKAFKA = `
import sys
sys.path.insert(0, sys.argv[2])
from confluent_kafka import Producer
producer = Producer({"bootstrap.servers": sys.argv[1], "client.id": "rdkafka"})
while True:
    producer.produce("free", b"hello")
    producer.flush(10)
    producer.poll(0.1)
`

await configure('client-metrics', 'all', 'metrics=org.apache.kafka.producer,interval.ms=1000')

afterAll(async () => {
  await tools.close()
  await server.stop()
})

test('a Java producer is held at its rate', async () => {
  await configure('clients', 'java', `producer_byte_rate=${BYTES_PER_SECOND}`)
  const { code, stdout: printed, stderr } = await runCommand('java', javaProducer('java', RECORDS, -1))
  if (code !== 0) throw new Error(`ProducerPerformance: ${printed}${stderr}`)
  // Nothing has to wait after the last record.
  const leastMs = (((RECORDS - 1) * RECORD_BYTES - BURST_BYTES) / BYTES_PER_SECOND) * 1000
  const perSecond = Number(/([\d.]+) records\/sec.* 50th/.exec(printed)?.[1])
  if (!((RECORDS / perSecond) * 1000 >= leastMs)) throw new Error(`the producer was too fast: ${printed}`)
  const throttled = /produce-throttle-time-max\S*\s*:\s*([\d.]+)/.exec(printed)?.[1]
  if (!(Number(throttled) > 0)) throw new Error(`the producer did not have to wait: ${printed}`)
})

test('a Java producer reports its latency', () =>
  reports(LATENCY, 'steady', 'java', javaProducer('steady', 100_000, 10)))
test('librdkafka reports its latency', () =>
  reports(NODE_LATENCY, 'rdkafka', 'python3', ['-c', RDKAFKA, server.bootstrap, pythonModules]))
