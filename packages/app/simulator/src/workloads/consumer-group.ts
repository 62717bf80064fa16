/**
 * Members of a group with the consumer protocol (KIP-848) share the partitions of two topics, while one of the topics
 * grows. Members leave, vanish, and are silent for longer than their session. At the end, new members must soon have
 * all partitions.
 */
import { sleep } from '@ottla/base'
import { FINAL_READER } from '../checkers/checker.ts'
import { Admin } from '../client/admin.ts'
import { Client } from '../client/client.ts'
import { ConsumerMember } from '../client/consumer-member.ts'
import { OffsetsClient } from '../client/offsets.ts'
import { CONSUMER_SESSION_MS } from '../consumer-ops.ts'
import type { SettledOp } from '../group-ops.ts'
import { type History, keyOf, type PartitionRef } from '../history.ts'
import type { World } from '../world.ts'
import type { ExtraLoad } from './extra-load.ts'
import { readCommitted } from './read-all.ts'

export const GROUP = 'couriers'
const SUBSCRIPTION_PATTERN = 'parcels|letters'
const MEMBER_COUNT = 4
const FINAL_MEMBER_COUNT = 2
const MAX_PARTITIONS = 6
/** Virtual ms in which the last members must have all partitions. Longer than the session of any other member. */
const STABILIZE_TIMEOUT_MS = 60_000
/** Longer than any response, so that the last members do not give up waiting. */
const LONG_TIMEOUT_MS = 30_000

interface GrowingTopic {
  readonly topic: string
  readonly topicId: string
  partitions: number
}

export class ConsumerGroupWorkload implements ExtraLoad {
  readonly #world: World
  readonly #history: History
  readonly #thinkMs: number
  #topics: readonly GrowingTopic[] = []
  #isFinished = false

  constructor(world: World, history: History, thinkMs: number) {
    this.#world = world
    this.#history = history
    this.#thinkMs = thinkMs
  }

  async prepare(): Promise<void> {
    const client = new Client(this.#world, 'dispatcher')
    const admin = new Admin(client, this.#history)
    this.#topics = [await admin.createTopic('parcels', 3), await admin.createTopic('letters', 2)].map(
      ({ topic, topicId, partitions }) => ({ topic, topicId, partitions }),
    )
    client.close()
  }

  async run(): Promise<void> {
    await Promise.all([this.#grow(), ...Array.from({ length: MEMBER_COUNT }, (_, n) => this.#work(n))])
  }

  finish(): void {
    this.#isFinished = true
  }

  async readAll(): Promise<void> {
    const expected = this.#partitions().map(keyOf)
    const op = this.#history.begin<SettledOp>('dispatcher', {
      kind: 'settled',
      group: GROUP,
      expected,
      missing: expected,
    })
    const deadline = this.#world.clock.monotonic() + STABILIZE_TIMEOUT_MS
    const clients = Array.from(
      { length: FINAL_MEMBER_COUNT },
      (_, n) => new Client(this.#world, `last-${n}`, LONG_TIMEOUT_MS),
    )
    const members = clients.map((client) => this.#member(client, null, null))
    const isSettled = (): boolean => {
      const owned = members.flatMap((member) => member.owned)
      op.missing = expected.filter((partition) => !owned.includes(partition))
      return op.missing.length === 0
    }
    await Promise.all(
      members.map(async (member) => {
        while (!isSettled() && this.#world.clock.monotonic() < deadline) {
          await member.heartbeat()
          await sleep(this.#world.clock, 100)
        }
      }),
    )
    this.#history.end(op, isSettled() ? 'ok' : 'refused')
    for (const member of members) await member.commit()
    for (const client of clients) client.close()
    await this.#readOffsets()
  }

  async #readOffsets(): Promise<void> {
    const client = new Client(this.#world, FINAL_READER)
    const offsets = new OffsetsClient(client, this.#history)
    for (const at of this.#partitions()) await readCommitted(client, offsets, at, GROUP)
    client.close()
  }

  async #grow(): Promise<void> {
    const client = new Client(this.#world, 'dispatcher')
    const admin = new Admin(client, this.#history)
    const [growing] = this.#topics
    while (!this.#isFinished) {
      await client.pause(10 * CONSUMER_SESSION_MS)
      if (this.#isFinished || growing!.partitions === MAX_PARTITIONS) break
      await admin.createPartitions(growing!.topic, growing!.topicId, growing!.partitions + 1)
      growing!.partitions++
    }
    client.close()
  }

  async #work(n: number): Promise<void> {
    const client = new Client(this.#world, `courier-${n}`)
    const { random } = client
    const member = this.#member(client, n === 0 ? 'static-courier' : null, n === 1 ? SUBSCRIPTION_PATTERN : null)
    while (!this.#isFinished) {
      const choice = random.below(100)
      if (choice < 2) await member.leave()
      else if (choice < 5) member.crashAndRestart()
      else if (choice < 6) await client.pause(2 * CONSUMER_SESSION_MS)
      else if (choice < 20) await member.sendZombieRequest()
      else if (choice >= 50 || !(await member.commit())) await member.heartbeat()
      await client.pause(this.#thinkMs)
    }
    client.close()
  }

  #member(client: Client, instanceId: string | null, pattern: string | null): ConsumerMember {
    return new ConsumerMember(client, this.#history, { group: GROUP, instanceId, pattern, topics: this.#topics })
  }

  #partitions(): PartitionRef[] {
    return this.#topics.flatMap(({ topic, topicId, partitions }) =>
      Array.from({ length: partitions }, (_, partition) => ({ topic, topicId, partition })),
    )
  }
}
