/**
 * The disaster `all-disks-full`: a producer fills the disks of all brokers, and the only space that ever comes back is
 * what the brokers free after an operator has lowered the retention, deleted the records or deleted the topic.
 */
import { sleep } from '@ottla/base'
import type { Admin, NewTopic, Producer } from '@ottla/client'
import { type Canary, UnavailableError } from './canary.ts'
import { ClientProcess } from './client/client-process.ts'
import type { DisasterOptions } from './disasters.ts'

const TOPIC = 'ballast'
/** Proves that there is space again: every broker must store its records. */
const PROOF_TOPIC = 'refill'
const PROOF_RECORDS = 10
/** A broker reserves 1% of a small disk, which must hold the metadata that is written meanwhile. */
const FREE_BYTES = 24_000_000
const RECORD_BYTES = 400_000
const REQUESTS_IN_FLIGHT = 4
/** The disks count as full when no record has been acknowledged for this time. */
const STALL_MS = 15_000
/** Covers `log.segment.delete.delay.ms` and the elections that follow. */
const RECOVERY_TIMEOUT_MS = 120_000
const RETRY_MS = 5_000
/** The records are old on every node, however far its wall clock has jumped. */
const RECORD_TIMESTAMP = 1_000
/** All records stay in the active segments, as with the default segment size on a small volume. */
const TOPIC_CONFIGS = {
  'retention.ms': '-1',
  'segment.ms': '604800000',
  'compression.type': 'producer',
  'message.timestamp.type': 'CreateTime',
}

const REMEDIES = {
  'lowering the retention': (admin: Admin) =>
    admin.configs.change({ type: 'topic', name: TOPIC }, { set: { 'retention.ms': '1000' } }),
  'deleting the records': (admin: Admin, partitions: number) =>
    admin.topics.deleteRecords(
      Array.from({ length: partitions }, (_, partition) => ({ topic: TOPIC, partition, offset: -1 })),
    ),
  'deleting the topic': (admin: Admin) => admin.topics.delete(TOPIC),
}

/** Throws UnavailableError and NodeFailure. */
export async function fillAllDisks(canary: Canary, options: DisasterOptions): Promise<void> {
  const { world, cluster, random } = options
  const operator = new ClientProcess(world, 'full-disk-operator', 0, { callTimeoutMs: 2 * RETRY_MS })
  const admin = operator.kafka.admin()
  const brokers = cluster.brokers.map(({ id }) => id)
  const assignments = brokers
    .slice(0, 1 + random.below(brokers.length))
    .map((_, index) => [...brokers.slice(index), ...brokers.slice(0, index)])
  const configs = { ...TOPIC_CONFIGS, 'min.insync.replicas': String(random.pick([world.minIsr, 2, brokers.length])) }
  try {
    await createTopic(admin, { name: TOPIC, assignments, configs }, options)
    const proofConfigs = { ...TOPIC_CONFIGS, 'min.insync.replicas': String(brokers.length) }
    await createTopic(admin, { name: PROOF_TOPIC, assignments: [brokers], configs: proofConfigs }, options)
    for (const { disk } of cluster.brokers) {
      disk.capacityBytes = disk.usedBytes + FREE_BYTES + random.below(random.pick([1, 4 * RECORD_BYTES]))
    }
    await fill(assignments.length, options)
    if (random.chance(0.3)) {
      const crashed = random.pick(cluster.brokers)
      options.crash(crashed)
      await options.restartNode(crashed)
    }
    const [remedy, apply] = random.pick(Object.entries(REMEDIES))
    const isRefilled = refill(operator)
    // DeleteRecords stops at the high watermark, so it must be repeated for the records that commit only afterwards.
    await repeatUntil(isRefilled, remedy, () => apply(admin, assignments.length), options)
    await canary.assertAvailable(`after ${remedy} on full disks`)
    await options.replicas.healed(world)
  } finally {
    operator.kill()
    for (const { disk } of cluster.brokers) disk.capacityBytes = Infinity
  }
}

/** One broker falls behind near the end, so that the replicas stop at different offsets, above the high watermark. */
async function fill(partitions: number, { world, cluster, random }: DisasterOptions): Promise<void> {
  const { clock } = world
  const client = new ClientProcess(world, 'full-disk-producer')
  const acks = random.pick(['all', 'all', 1] as const)
  const producer: Producer = client.kafka.producer({ acks, idempotent: false, deliveryTimeoutMs: RETRY_MS })
  const value = Buffer.alloc(RECORD_BYTES)
  let lastAckMs = clock.monotonic()
  const send = async (partition: number): Promise<void> => {
    for (;;) {
      await producer.send(TOPIC, { partition, value, timestamp: RECORD_TIMESTAMP }).then(
        () => (lastAckMs = clock.monotonic()),
        () => {},
      )
      await sleep(client.clock, 50)
    }
  }
  for (let index = 0; index < partitions * REQUESTS_IN_FLIGHT; index++) void send(index % partitions)
  const { disk } = random.pick(cluster.brokers)
  const slowFromBytes = disk.capacityBytes - (random.float() * FREE_BYTES) / 4
  const isStalled = (): boolean => clock.monotonic() - lastAckMs > STALL_MS
  while (!isStalled() && disk.usedBytes < slowFromBytes) await sleep(clock, 10)
  const heal = disk.faults.add({ operation: 'sync', delayMs: random.pick([0, 300, 900]), times: 10 })
  while (!isStalled()) await sleep(clock, 500)
  heal()
  client.kill()
}

/** Writes with acks=all in the background. The returned function tells whether all records are acknowledged. */
function refill({ kafka }: ClientProcess): () => boolean {
  const producer = kafka.producer({ deliveryTimeoutMs: RECOVERY_TIMEOUT_MS })
  let acknowledged = 0
  const write = async (): Promise<void> => {
    for (; acknowledged < PROOF_RECORDS; acknowledged++) {
      await producer.send(PROOF_TOPIC, { value: Buffer.alloc(RECORD_BYTES) })
    }
  }
  write().catch(() => {})
  return () => acknowledged === PROOF_RECORDS
}

async function createTopic(admin: Admin, topic: NewTopic, options: DisasterOptions): Promise<void> {
  const exists = (): boolean => options.quorum.image.topics.topic(topic.name) !== undefined
  await repeatUntil(exists, `creating ${topic.name}`, () => admin.topics.create(topic), options)
}

async function repeatUntil(
  isDone: () => boolean,
  what: string,
  request: () => Promise<unknown>,
  { world: { clock }, cluster }: DisasterOptions,
): Promise<void> {
  const deadline = clock.monotonic() + RECOVERY_TIMEOUT_MS
  let problem = ''
  do {
    if (clock.monotonic() > deadline) {
      const free = cluster.brokers.map(({ disk }) => disk.capacityBytes - disk.usedBytes).join(', ')
      throw new UnavailableError(`no recovery ${RECOVERY_TIMEOUT_MS} ms after ${what}; free bytes: ${free}${problem}`)
    }
    await request().catch((error: Error) => {
      problem = ` (${error.message})`
    })
    await sleep(clock, RETRY_MS)
  } while (!isDone())
}
