// Tests Ottla's client with three brokers of Apache Kafka or of Ottla: replicas move, leaders are killed under load,
// and the network is bad.

import { type Consumer, type ConsumerOptions, Kafka, partial } from '@ottla/client'
import { afterAll, test } from 'vitest'
import { askedServer, version } from '../harness/options.ts'
import { runCommand, sleep, until } from '../harness/process.ts'
import { type Faults, MARK } from '../harness/proxy.ts'
import { since } from '../harness/since.ts'
import { startBrokers } from '../harness/targets/brokers.ts'
import { expectPartial } from './admin/stage.ts'

const LIMIT_MS = 60_000
const PARTITIONS = 6

const brokers = await startBrokers(askedServer === 'ottla' ? 'ottla' : version)
const { targets, proxies, addresses } = brokers
const direct = [...targets.values()].map(({ bootstrap }) => bootstrap)
/** This client connects to the brokers directly, without the proxies. */
const steady = new Kafka({ brokers: direct, logger: 'error' })
const { replicas, topics } = steady.admin()

async function replicasMove(): Promise<void> {
  await topics.create({ name: 'moved', assignments: [[2, 3]] })
  const moved = { topic: 'moved', partition: 0 }
  const partition = async (): Promise<unknown> => (await topics.describe('moved'))[0]!.partitions[0]
  await targets.get(1)!.kill()
  // Broker 1 is dead, so the copy cannot be finished.
  await replicas.reassign({ ...moved, replicas: [2, 3, 1] })
  expectPartial(await replicas.reassignments(), [{ ...moved, replicas: [2, 3, 1], adding: [1], removing: [] }])
  await replicas.reassign({ ...moved, replicas: null })
  expectPartial(await replicas.reassignments(), [])
  await targets.get(1)!.restart()
  await replicas.reassign({ ...moved, replicas: [3, 1] })
  await until('the replicas have moved', LIMIT_MS, async () =>
    (await replicas.reassignments()).length === 0 ? true : undefined,
  )
  expectPartial(await partition(), { replicas: [3, 1] })
}

async function leadGoesBack(): Promise<void> {
  await topics.create({ name: 'led', assignments: [[2, 3, 1]] })
  const leader = async (): Promise<number> => (await topics.describe('led'))[0]!.partitions[0]!.leader
  await targets.get(2)!.crash()
  await until('another broker leads', LIMIT_MS, async () => ((await leader()) === 2 ? undefined : true))
  await until('broker 2 is elected', LIMIT_MS, async () => {
    const { succeeded } = await partial(replicas.electLeaders('preferred', 'led'))
    return succeeded.length === 1 ? true : undefined
  })
  await until('all brokers know it', LIMIT_MS, async () => ((await leader()) === 2 ? true : undefined))
  expectPartial(await replicas.electLeaders('unclean', 'led'), [])
}

/** A producer and a consumer group that work while a check causes faults. */
class Load {
  readonly topic: string
  readonly #kafka = new Kafka({ brokers: addresses, logger: 'error', requestTimeoutMs: 5000 })
  readonly #sent: Promise<unknown>[] = []
  readonly #read = new Map<string, number>()
  readonly #consumers: Consumer[]
  readonly #running: Promise<void>[]
  #over = false

  constructor(topic: string, group: ConsumerOptions) {
    this.topic = topic
    this.#consumers = [0, 1].map(() =>
      this.#kafka.consumer({
        topics: [topic],
        groupId: `${topic}-group`,
        autoOffsetReset: 'earliest',
        heartbeatIntervalMs: 500,
        ...group,
      }),
    )
    const eachRecord = ({ value }: { readonly value: Buffer | null }): void => {
      this.#read.set(String(value), (this.#read.get(String(value)) ?? 0) + 1)
    }
    this.#running = this.#consumers.map((consumer) => consumer.run({ eachRecord }))
    for (const running of this.#running) running.catch(() => {})
  }

  /** Sends until `end`. Values count up in each partition. */
  async send(): Promise<void> {
    const producer = this.#kafka.producer()
    while (!this.#over) {
      for (let partition = 0; partition < PARTITIONS; partition++) {
        const value = `${MARK}${partition}-${Math.floor(this.#sent.length / PARTITIONS)}`
        this.#sent.push(producer.send(this.topic, { value, partition }))
      }
      await sleep(5)
    }
    await Promise.all(this.#sent)
    await producer.close()
  }

  /**
   * Checks that each record was acknowledged and is in the log once, in order. Also checks that the group has read all
   * records.
   */
  async verify(): Promise<void> {
    const wanted = this.#sent.length
    await until(
      'the group has read all records',
      LIMIT_MS,
      async () => {
        if (this.#read.size < wanted) await Promise.race([...this.#running, sleep(100)])
        return this.#read.size === wanted ? true : undefined
      },
      () => `: ${this.#read.size} of ${wanted}`,
    )
    const again = [...this.#read.values()].filter((times) => times > 1).length
    console.log(`       ${wanted} records; the group read ${again} of them more than once`)
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const where = ['-b', direct.join(','), '-t', this.topic, '-p', `${partition}`]
      const { stdout } = await runCommand('kcat', ['-C', ...where, '-o', 'beginning', '-e', '-q'])
      const values = stdout.trim().split('\n')
      const wrong = values.findIndex((value, i) => value !== `${MARK}${partition}-${i}`)
      if (wrong >= 0) throw new Error(`partition ${partition}: record ${wrong} is "${values[wrong]}"`)
      if (values.length !== wanted / PARTITIONS) throw new Error(`partition ${partition} has ${values.length} records`)
    }
  }

  async during(trouble: () => Promise<void>): Promise<void> {
    const sending = this.send()
    sending.catch(() => {})
    try {
      await sleep(2000)
      await trouble()
      this.#over = true
      await sending
      await this.verify()
      await Promise.all(this.#consumers.map((consumer) => consumer.close()))
      await Promise.all(this.#running)
    } finally {
      this.#over = true
      await this.#kafka.close()
    }
  }
}

async function withLoad(topic: string, group: ConsumerOptions, trouble: () => Promise<void>): Promise<void> {
  await topics.create({ name: topic, partitions: PARTITIONS, replicationFactor: 3 })
  await new Load(topic, group).during(trouble)
}

/** Each broker leads some partitions, so each kill takes leaders away. */
async function killEach(): Promise<void> {
  for (const target of targets.values()) {
    await target.crash()
    await until('all replicas are there again', LIMIT_MS, async () => {
      const all = await topics.list({ internal: true })
      return all.every(({ partitions }) => partitions.every((one) => one.isr.length === one.replicas.length))
        ? true
        : undefined
    })
  }
}

async function badNetwork(faults: Partial<Faults>): Promise<void> {
  for (const proxy of proxies) proxy.faults = { cut: 0, delay: 0, corrupt: 0, ...faults }
  await sleep(10_000)
  for (const proxy of proxies) proxy.faults = { cut: 0, delay: 0, corrupt: 0 }
  const total = { cut: 0, delay: 0, corrupt: 0 }
  for (const { happened } of proxies) {
    for (const fault of ['cut', 'delay', 'corrupt'] as const) {
      total[fault] += happened[fault]
      happened[fault] = 0
    }
  }
  console.log(`       cut ${total.cut}, delayed ${total.delay}, corrupted ${total.corrupt} times`)
}

const classic: ConsumerOptions = { groupProtocol: 'classic', sessionTimeoutMs: 10_000 }
afterAll(async () => {
  await steady.close()
  await brokers.stop()
})

test('replicas move between brokers', replicasMove)
test('the first replica leads again', leadGoesBack)
test('leaders are killed, classic group', () => withLoad('killed-classic', classic, killEach))
test(
  'leaders are killed, new group',
  since(4, () => withLoad('killed-new', { groupProtocol: 'consumer' }, killEach)),
)
test('connections are cut', () => withLoad('cut', {}, () => badNetwork({ cut: 0.02 })))
test('bytes come late', () => withLoad('late', {}, () => badNetwork({ delay: 0.2 })))
test('bytes are changed', () => withLoad('changed', {}, () => badNetwork({ corrupt: 0.02 })))
