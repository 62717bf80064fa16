/** After a crash of all nodes, elections and fencing depend on what the brokers can show about their logs. */
import { checkHealth } from '@ottla/platform'
import { describe, expect, it } from 'vitest'
import { type Roles, SimCluster } from './cluster.test-support.ts'

const IDS = [1, 2, 3]
const COMBINED: ReadonlyMap<number, Roles> = new Map(IDS.map((id) => [id, 'broker,controller']))

async function start(replicas: number[], properties: Record<string, string> = {}, roles = COMBINED) {
  const cluster = await SimCluster.format(1, roles, properties)
  const { clock } = cluster
  const uncleanElections: unknown[] = []
  cluster.logger = {
    enabled: () => true,
    log: (_, message, fields) => {
      if (message.includes('unclean election')) uncleanElections.push(fields)
    },
    child: () => cluster.logger,
  }
  await cluster.startAll()
  await clock.drive(
    cluster
      .client()
      .admin()
      .topics.create({ name: 'orders', assignments: [replicas] }),
  )
  return {
    cluster,
    clock,
    uncleanElections,
    write: () => clock.drive(cluster.client().producer().send('orders', { value: 'order' })),
    startEach: (ids: readonly number[]) => clock.drive(Promise.all(ids.map((id) => cluster.start(id)))),
    crash(cause: 'kill' | 'power loss'): void {
      for (const id of roles.keys()) {
        cluster.kill(id)
        if (cause === 'power loss') cluster.disk(id).powerCut({ writes: 'none' })
      }
    },
    health() {
      const kafka = cluster.client()
      return clock.drive(checkHealth(kafka.engine, kafka.admin()))
    },
  }
}

describe.for(['os', 'interval'])('with durability %s', (durability) => {
  async function payAcross(cause: 'kill' | 'power loss') {
    const t = await start(IDS, { 'ottla.durability': durability, 'transaction.state.log.num.partitions': '1' })
    const producer = t.cluster.client().producer({ transactionalId: 'billing' })
    const pay = async (): Promise<void> => {
      const transaction = await producer.beginTransaction()
      await transaction.send('orders', { value: 'payment' })
      await transaction.commit()
    }
    await t.clock.drive(pay())
    await t.clock.runFor(2000)
    t.crash(cause)
    await t.startEach(IDS)
    await t.cluster.until(() => t.cluster.isInSync('orders') && t.cluster.isInSync('__transaction_state'))
    const error = await t.clock.drive(pay()).catch((error: Error) => error)
    return { isFenced: error !== undefined, uncleanElections: t.uncleanElections.length }
  }

  it('a transactional producer continues after all processes were killed', async () => {
    expect(await payAcross('kill')).toEqual({ isFenced: false, uncleanElections: 0 })
  })

  it('a transactional producer is fenced after a power loss', async () => {
    expect(await payAcross('power loss')).toEqual({ isFenced: true, uncleanElections: 2 })
  })
})
