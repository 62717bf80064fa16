import { Kafka } from '@ottla/client'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { output, run } from '../commands.test-support.ts'

describe('ottla cluster rebalance and drain', () => {
  let server: RunningKafka
  let kafka: Kafka
  beforeAll(async () => {
    server = await startKafka({ brokers: 4 })
    kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
    vi.stubEnv('OTTLA_BROKERS', server.bootstrapServers)
    // Broker 4 has nothing yet.
    await kafka.admin().topics.create({ name: 'orders', assignments: Array.from({ length: 8 }, () => [1, 2]) })
    await kafka.producer().sendBatch(
      'orders',
      Array.from({ length: 800 }, (_, key) => ({ key: `${key}`, value: 'x'.repeat(1000) })),
    )
  })
  afterAll(async () => {
    vi.unstubAllEnvs()
    await kafka.close()
    await server.stop()
  })

  /** The replicas and the leaders of each broker. */
  async function load(): Promise<[number, number][]> {
    const partitions = (await kafka.admin().topics.describe('orders'))[0]!.partitions
    return [1, 2, 3, 4].map((id) => [
      partitions.filter(({ replicas }) => replicas.includes(id)).length,
      partitions.filter(({ leader }) => leader === id).length,
    ])
  }

  it('shows the plan, and changes nothing without --yes', async () => {
    const dry = await run('cluster', 'rebalance', '--dry-run')
    expect(dry.out).toMatch(/^BROKER {2}RACK {2}LEADERS {2}REPLICAS {2}BYTES +TRAFFIC\/S\n/)
    expect(dry.out).toContain('\n     1     -  8 → 2    8 → 4 ')
    expect(dry.err).toMatch(/^6 partitions will move, and \d+kB will be copied\. Nothing was changed\.\n$/)
    const moves = JSON.parse(await output('cluster', 'rebalance', '--dry-run', '-o', 'json')) as object[]
    expect(moves).toHaveLength(6)
    expect(moves[0]).toMatchObject({ topic: 'orders', partition: 0, replicas: [1, 2] })
    expect(await run('cluster', 'rebalance')).toMatchObject({
      code: 2,
      err: expect.stringContaining('--yes') as string,
    })
    expect(await load()).toEqual([
      [8, 8],
      [8, 0],
      [0, 0],
      [0, 0],
    ])
  })

  it('moves partitions until the load is even, and removes the throttle', async () => {
    expect((await run('cluster', 'rebalance', '--yes')).err).toContain('Done: 6 partitions.\n')
    expect(await load()).toEqual([
      [4, 2],
      [4, 2],
      [4, 2],
      [4, 2],
    ])
    expect((await run('cluster', 'rebalance', '--yes')).err).toBe('There is nothing to move.\n')
  })

  it('changes a replication factor, unless that would block writes', async () => {
    const set = (factor: string, topic = 'orders') => run('topic', 'set-replication', topic, '-r', factor, '--yes')
    const replicas = async () => (await load()).map(([count]) => count)
    expect((await set('5')).err).toContain('needs 5 brokers, but only 4 can hold it')
    expect(await set('3', 'missing')).toMatchObject({ code: 3 })
    await output('topic', 'config', 'orders', 'min.insync.replicas=3')
    expect((await set('3')).err).toContain('writes with acks=all would fail until')
    expect((await run('cluster', 'drain', '2', '--dry-run')).err).toContain('will fail during the copy')
    expect((await set('1')).err).toContain('exceeds the new replication factor')
    await output('topic', 'config', 'orders', 'min.insync.replicas=1')
    expect(await set('3')).toMatchObject({ code: 0 })
    expect(await replicas()).toEqual([6, 6, 6, 6])
    expect((await set('2')).err).toContain('Done: 8 partitions')
    expect((await replicas()).reduce((sum, count) => sum + count)).toBe(16)
    await output('cluster', 'rebalance', '--yes')
  })

  it('drains a broker', async () => {
    expect((await run('cluster', 'drain', '2', '--yes')).err).toContain('Done: 4 partitions.\n')
    expect((await load())[1]).toEqual([0, 0])
    expect(await run('cluster', 'drain', '7')).toMatchObject({
      code: 3,
      err: 'ottla: broker 7 not found. List brokers with `ottla cluster info`\n',
    })
  })

  it('previews how the balancer would fill that broker, until a drain cordons it', async () => {
    const status = () => output('cluster', 'balancer', 'status')
    expect(await status()).toBe('off: partitions move only on request\n')
    await output('cluster', 'balancer', 'pause')
    await expect
      .poll(status)
      .toMatch(/^paused: would be evening out the load \(0 running.*\nTOPIC .*\norders .* load +planned/)
    expect((await run('cluster', 'drain', '2', '--yes')).err).toContain('Cordoned broker 2')
    await expect.poll(status).toBe('paused: no move is worthwhile\n')
    await output('cluster', 'balancer', 'disable')
  })

  it('drains a dead broker', async () => {
    await server.broker(4).kill()
    expect((await run('cluster', 'remove-node', '4', '--yes')).err).toContain('`ottla cluster drain 4` first')
    expect((await run('cluster', 'drain', '4', '--yes')).err).toMatch(/Done: [1-9] partitions\.\n$/)
    expect((await load())[3]).toEqual([0, 0])
  })

  it('removes drained nodes once they have stopped', async () => {
    const { cluster } = kafka.admin()
    await output('cluster', 'drain', '2', '--yes')
    expect((await run('cluster', 'remove-node', '2', '--yes')).err).toContain(
      'cannot remove node 2 while it is running',
    )
    await server.broker(2).stop()
    for (const id of ['4', '2']) await output('cluster', 'remove-node', id, '--yes')
    await expect.poll(async () => (await cluster.describe()).brokers.map(({ id }) => id)).toEqual([1, 3])
    expect((await cluster.quorum()).voters.map(({ nodeId }) => nodeId)).not.toContain(2)
    expect(await run('cluster', 'health')).toMatchObject({ code: 0 })
  })
})
