import { Kafka } from '@ottla/client'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { output, run } from '../commands.test-support.ts'

describe('ottla group', () => {
  let server: RunningKafka
  beforeAll(async () => {
    server = await startKafka({ topics: [{ name: 'orders', partitions: 2 }] })
    vi.stubEnv('OTTLA_BROKERS', server.bootstrapServers)
    await using kafka = new Kafka({ brokers: server.brokers })
    const records = Array.from({ length: 10 }, (_, i) => ({ value: `${i}`, partition: 0, timestamp: 1000 * i }))
    await kafka.producer().sendBatch('orders', records)
    await kafka.admin().groups.commit('billing', { topic: 'orders', partition: 0, offset: 4 })
  })
  afterAll(async () => {
    vi.unstubAllEnvs()
    await server.stop()
  })

  it('shows groups and their lag', async () => {
    expect(await output('group', 'ls')).toBe(
      `GROUP    STATE  TYPE     PROTOCOL  COORDINATOR
billing  Empty  classic  -                   1
`,
    )
    // The records are from 1970. Only their age changes from run to run.
    const ageless = (text: string): string => text.replace(/\d+d( \d+h)?/, 'AGE').replaceAll(/ +/g, ' ')
    expect(ageless(await output('group', 'lag', 'billing'))).toBe(
      `GROUP STATE TOPICS LAG TIME_LAG
billing Empty orders 6 AGE
`,
    )
    expect(ageless(await output('group', 'describe', 'billing'))).toBe(
      `billing Empty classic, 0 members

TOPIC PARTITION COMMITTED END LAG TIME_LAG CLIENT HOST
orders 0 4 10 6 AGE - -
`,
    )
    expect(await run('group', 'lag', '--max-time-lag', '1h')).toMatchObject({
      code: 10,
      err: 'ottla: time lag exceeds 1h: billing\n',
    })
    expect(JSON.parse(await output('group', 'lag', '-o', 'json'))).toMatchObject([{ group: 'billing', lag: 6 }])
    expect(await run('group', 'describe', 'biling')).toMatchObject({
      code: 3,
      err: 'ottla: group "biling" does not exist. Did you mean billing?\n',
    })
  })

  it('shows the effect of a reset before it changes offsets', async () => {
    const preview = `TOPIC   PARTITION  NOW  NEW  CHANGE
orders          0    4    2      -2
orders          1    -    0       -
`
    const reset = ['group', 'reset', 'billing', '--to', '@1970-01-01T00:00:01.500Z']
    expect(await output(...reset, '--dry-run')).toBe(preview)
    expect(await run(...reset)).toMatchObject({
      code: 2,
      out: preview,
      err: expect.stringContaining('--yes') as string,
    })
    expect(await output(...reset, '--yes')).toBe(`${preview}group billing continues at these offsets\n`)
    expect(await output('group', 'reset', 'billing', '--to', '+3', '--dry-run')).toContain('0    2    5       3')
    expect(await output('group', 'delete', 'billing', '--yes')).toBe('deleted billing\n')
    expect((await run('group', 'ls')).err).toContain('There are no groups yet')
  })

  it('shows the members and the partitions of a share group, and resets it', async () => {
    await using kafka = new Kafka({ brokers: server.brokers })
    const running = kafka.shareConsumer({ groupId: 'workers', topics: ['orders'] }).run({ eachRecord: () => {} })
    const describeGroup = async (): Promise<string> =>
      (await output('group', 'describe', 'workers')).replaceAll(/ +/g, ' ')
    await expect.poll(describeGroup, { timeout: 20_000 }).toBe(
      `workers Stable share, 1 member, assigned by simple

TOPIC PARTITION START END LAG TIME_LAG
orders 0 10 10 0 0ms
orders 1 0 0 0 0ms

CLIENT HOST PARTITIONS
ottla /127.0.0.1 orders-0,orders-1
`,
    )
    expect(await output('group', 'lag')).toContain('workers  Stable  orders')
    const reset = ['group', 'reset', 'workers', '--to', 'start', '--yes']
    expect((await run(...reset)).err).toContain('Stop its workers first')
    await kafka.close()
    await running
    expect(await output(...reset)).toBe(`TOPIC   PARTITION  NOW  NEW  CHANGE
orders          0   10    0     -10
orders          1    0    0       0
group workers continues at these offsets
`)
    expect(await describeGroup()).toContain('orders 0 0 10 10')
  })
})

describe('ottla group lag --max-time-lag', () => {
  async function startLaggingGroup(timestamp: number) {
    const server = await startKafka({ topics: [{ name: 'orders', partitions: 2 }] })
    onTestFinished(() => server.stop())
    await using kafka = new Kafka({ brokers: server.brokers })
    await kafka.producer().send('orders', { value: 'a', partition: 0, timestamp })
    const offsets = [0, 1].map((partition) => ({ topic: 'orders', partition, offset: 0 }))
    await kafka.admin().groups.commit('billing', offsets)
    return { server, check: () => run('group', 'lag', '-b', server.bootstrapServers, '--max-time-lag', '1h') }
  }

  it('fails if the age of an unread record is unknown', async () => {
    const { check } = await startLaggingGroup(Date.now() + 1_800_000)
    expect(await check()).toMatchObject({ code: 1, err: expect.stringContaining('orders-0 is unknown') as string })
  })

  it.each(['lag', 'describe'])('`group %s` also fails without the option if it misses a partition', async (command) => {
    const { server } = await startLaggingGroup(Date.now())
    server.faults.fail('ListOffsets', 'UNKNOWN_SERVER_ERROR', { times: 2 })
    const { code, err } = await run('group', command, 'billing', '-b', server.bootstrapServers)
    expect([code, err]).toEqual([1, expect.stringContaining('the result is incomplete')])
  })

  it('does not count the records of a partition without a commit as late', async () => {
    const { server, check } = await startLaggingGroup(Date.now() - 7_200_000)
    await using kafka = new Kafka({ brokers: server.brokers })
    await kafka.admin().groups.deleteOffsets('billing', { topic: 'orders', partition: 0 })
    const consumer = kafka.consumer({
      groupId: 'billing',
      topics: ['orders'],
      autoOffsetReset: 'earliest',
      autoCommit: false,
    })
    void consumer.run(() => {})
    await expect.poll(() => kafka.admin().groups.lag('billing'), { timeout: 20_000 }).toHaveLength(2)
    expect(await check()).toMatchObject({ code: 1, err: expect.stringContaining('no committed offset') as string })
    const { out } = await run('group', 'lag', '-b', server.bootstrapServers, '-o', 'json')
    expect(JSON.parse(out)).toMatchObject([{ lag: null, lagMs: null, isPartial: true }])
    // The client still returns the number of records, as an upper bound.
    const [lag] = await kafka.admin().groups.lag('billing', { time: true })
    expect(lag).toMatchObject({ committed: null, lag: 1, lagMs: null })
  })

  it('fails if unread records have been deleted, or the offset is beyond the end', async () => {
    const { server, check } = await startLaggingGroup(Date.now())
    await using kafka = new Kafka({ brokers: server.brokers })
    const partition = { topic: 'orders', partition: 0 }
    await kafka.admin().topics.deleteRecords([{ ...partition, offset: 1 }])
    expect(await check()).toMatchObject({ code: 10, err: expect.stringContaining('missed up to 1 deleted') as string })
    await kafka.admin().groups.commit('billing', { ...partition, offset: 5000 })
    expect(await check()).toMatchObject({ code: 10, err: expect.stringContaining('which ends at 1') as string })
    expect((await run('group', 'describe', 'billing', '-b', server.bootstrapServers)).err).toContain('which ends at 1')
  })

  it('fails if a partition cannot be checked', async () => {
    const { server, check } = await startLaggingGroup(Date.now())
    expect(await check()).toMatchObject({ code: 0, err: '' })
    server.faults.fail('ListOffsets', 'UNKNOWN_SERVER_ERROR', { times: 2 })
    expect(await check()).toMatchObject({ code: 1, err: expect.stringContaining('UNKNOWN_SERVER_ERROR') as string })
  })
})
