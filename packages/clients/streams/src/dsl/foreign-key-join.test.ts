import { silentLogger } from '@ottla/base'
import { string, topic } from '@ottla/client'
import { SimRandom } from '@ottla/io-sim'
import { expect, test } from 'vitest'
import type { InputRecord } from '../record.ts'
import { Task } from '../runtime/task.ts'
import { StreamsBuilder } from './builder.ts'

const serdes = { key: string(), value: string() }
const customerOf = (order: string): string | null => (order.startsWith('-') ? null : order[0]!)

function apply(table: Map<string, string>, key: string, value: string | null): void {
  if (value === null) table.delete(key)
  else table.set(key, value)
}

test('an inner join converges, however its subscriptions and responses are delayed', () => {
  for (let seed = 0; seed < 300; seed++) {
    const random = new SimRandom(seed)
    const pick = <T>(items: readonly T[]): T => items[random.below(items.length)]!
    const joined = new Map<string, string>()
    const builder = new StreamsBuilder(serdes)
    builder
      .table(topic('orders', serdes))
      .join(
        builder.table(topic('customers', serdes)),
        (_id, order) => customerOf(order),
        (order, name) => order + name,
      )
      .toStream()
      .forEach((id, row) => apply(joined, id, row))
    const topology = builder.build()

    // Each customer behaves like a partition of its own: only its messages stay in order.
    const queues = new Map<string, InputRecord[]>()
    let currentKey = ''
    const position = { partition: 0, offset: 0, timestamp: 0, headers: {} }
    const task: Task = new Task({
      topology,
      nodes: topology.subTopologies().flatMap(({ nodes }) => nodes),
      applicationId: 'app',
      partition: 0,
      now: () => 0,
      logger: silentLogger,
      registry: undefined,
      handlers: {},
      metrics: { droppedRecords: 0, lateRecords: 0, unmatchedRecords: 0, restoredRecords: 0 },
      globalStores: new Map(),
      partitionCount: () => 1,
      send: ({ topic, key, value }) => {
        if (!task.reads(topic)) return
        const id = topic + (topic.includes('RESPONSE') ? currentKey : String(key))
        queues.set(id, [...(queues.get(id) ?? []), { ...position, topic, key, value }])
      },
    })
    const process = (record: InputRecord): void => {
      currentKey = String(record.key)
      task.process(record)
    }
    const deliver = (): void => {
      const [id, queue] = pick([...queues])
      if (queue.length === 1) queues.delete(id)
      process(queue.shift()!)
    }

    const tables = { orders: new Map<string, string>(), customers: new Map<string, string>() }
    for (let n = 0; n < 30; n++) {
      const name = pick(['orders', 'orders', 'customers'] as const)
      const key = pick(name === 'orders' ? ['1', '2'] : ['a', 'b'])
      const value = random.below(4) === 0 ? null : `${pick(['a', 'b', 'c', '-'])}${n}`
      apply(tables[name], key, value)
      process({ ...position, topic: name, key: Buffer.from(key), value: value === null ? null : Buffer.from(value) })
      while (queues.size > 0 && random.below(3) > 0) deliver()
    }
    while (queues.size > 0) deliver()

    const expected = new Map<string, string>()
    for (const [id, order] of tables.orders) {
      const name = tables.customers.get(order[0]!)
      if (name !== undefined) expected.set(id, order + name)
    }
    expect(joined, `seed ${seed}`).toEqual(expected)
  }
})
