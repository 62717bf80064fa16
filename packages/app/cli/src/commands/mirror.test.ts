import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { Mirrors } from '@ottla/platform'
import { startKafka } from '@ottla/testing'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { output, run, runWith } from '../commands.test-support.ts'

const dir = mkdtempSync(join(tmpdir(), 'ottla-mirror-'))
afterAll(() => rmSync(dir, { recursive: true }))
const LONG_TIMEOUT = { timeout: 25_000, interval: 100 }

it('mirrors, verifies, fails over and fails back', { timeout: 60_000 }, async () => {
  await using old = await startKafka({ topics: ['orders'] })
  await using next = await startKafka()
  const [a, b] = [
    ['-b', old.bootstrapServers],
    ['-b', next.bootstrapServers],
  ] as const
  await runWith('1\n2\n', 'produce', 'orders', ...a)
  const selection = ['--topics', 'ord.*', '--groups', 'none']
  expect(await output('mirror', 'create', 'dr', '--from', a[1], ...selection, ...b)).toContain('1 topic from')
  await vi.waitFor(
    async () => expect(await output('mirror', 'status', 'dr', ...b)).toMatch(/orders +0 +mirroring +2 +2 +0/),
    LONG_TIMEOUT,
  )
  expect((await runWith('x\n', 'produce', 'orders', ...b)).err).toContain(`read-only mirror of ${a[1]}`)
  expect(await output('mirror', 'verify', 'dr', ...b)).toMatch(/orders +0 +0 +2 +\d +0 +0 +ok/)

  for (const command of ['promote', 'failover']) {
    expect(await output('mirror', command, 'dr', '--dry-run', ...b)).toContain('the mirror has no --groups')
  }
  expect(await run('mirror', 'failover', 'dr', ...b)).toMatchObject({ code: 2 })
  expect(await output('mirror', 'failover', 'dr', '--yes', ...b)).toContain('The last known lag is 0 records')
  await using kafka = new Kafka({ brokers: next.brokers })
  await kafka.admin().topics.deleteRecords({ topic: 'orders', partition: 0, offset: 1 })
  expect(await run('mirror', 'verify', 'dr', ...b)).toMatchObject({ code: 10 })
  await runWith('only old\n', 'produce', 'orders', ...a)
  await runWith('3\n', 'produce', 'orders', ...b)
  expect(await output('mirror', 'reverse', 'dr', '--dry-run', ...b)).toContain('"value":"only old"')
  expect(await run('mirror', 'verify', 'dr', ...b)).toMatchObject({ code: 1 })
  const saved = join(dir, 'saved.jsonl')
  await output('mirror', 'reverse', 'dr', '--save', saved, '--yes', ...b)
  expect(JSON.parse(readFileSync(saved, 'utf8'))).toMatchObject({ topic: 'orders', offset: 2, value: 'only old' })
  await vi.waitFor(
    async () => expect(await output('mirror', 'status', 'dr', ...a)).toMatch(/mirroring +3 +3 +0/),
    LONG_TIMEOUT,
  )
  expect(await output('consume', 'orders', '-e', ...a)).toBe('2\n3\n')
  await output('mirror', 'delete', 'dr', '--yes', ...a)
  expect(await output('mirror', 'status', '-o', 'json', ...a)).toBe('[]\n')
})

it('does not create a mirror whose source cannot be used, and sends a password only where its file says', async () => {
  await using kafka = await startKafka()
  const create = (...args: string[]) =>
    run('mirror', 'create', 'dr', '--topics', '.*', '-b', kafka.bootstrapServers, ...args)
  expect((await create('--from', kafka.bootstrapServers)).err).toContain('is this cluster itself')
  const file = join(dir, 'source.properties')
  writeFileSync(file, 'bootstrap.servers=real:9092\nsasl.password=secret\n')
  expect((await create('--from', 'thief:9092', '--from-config', file)).err).toContain(
    'must contain the line bootstrap.servers=thief:9092',
  )
  expect(await create('--from', 'a:1', '--groups', '(')).toMatchObject({ code: 2 })
  expect(await output('mirror', 'status', '-o', 'json', '-b', kafka.bootstrapServers)).toBe('[]\n')
})

it('counts the topics of a new mirror despite a warning, whose advice silences it', { timeout: 60_000 }, async () => {
  await using source = await startKafka({ topics: ['orders', '__reserved', 'connect-configs'] })
  await using target = await startKafka()
  await using kafka = new Kafka({ brokers: target.brokers })
  const mirrors = new Mirrors(kafka)
  const stored = mirrors.stored.bind(mirrors)
  const prototype = Object.getPrototypeOf(mirrors) as typeof mirrors
  // The whole first synchronization happens after the command has read the configs, and before it reads the reports.
  const slow = vi.spyOn(prototype, 'stored').mockImplementation(async (options) => {
    const configs = await stored(options)
    if (configs.links.size === 0 || listing.mock.calls.length === 0) return configs
    slow.mockRestore()
    await expect.poll(async () => (await mirrors.describe('dr')).warnings, LONG_TIMEOUT).toHaveLength(1)
    return { ...configs, topicStates: new Map() }
  })
  const listing = vi.spyOn(prototype, 'list')
  onTestFinished(() => void vi.restoreAllMocks())
  const at = ['-b', target.bootstrapServers]
  const created = await run('mirror', 'create', 'dr', '--from', source.bootstrapServers, '--topics', '.*', ...at)
  expect(created.out).toContain('1 topic from')

  await output('mirror', 'update', 'dr', '--exclude', /--exclude '(.+)'/.exec(created.err)![1]!, ...at)
  await expect
    .poll(() => mirrors.describe('dr'), LONG_TIMEOUT)
    .toMatchObject({ warnings: [], partitions: [{ topic: 'orders' }] })
})

it('mirrors a custom control topic of either cluster only if the pattern names it', { timeout: 60_000 }, async () => {
  await using source = await startKafka({
    topics: ['orders', 'a', 'b', 'named'],
    config: { 'ottla.control.topics': 'a,named' },
  })
  await using target = await startKafka({ config: { 'ottla.control.topics': 'b' } })
  await using kafka = new Kafka({ brokers: target.brokers })
  await run(
    'mirror',
    'create',
    'dr',
    '--topics',
    '.*|named',
    '--from',
    source.bootstrapServers,
    '-b',
    target.bootstrapServers,
  )
  const mirrored = async (): Promise<string[]> =>
    (await kafka.admin().topics.list()).flatMap(({ name }) => (name.startsWith('_') ? [] : name)).sort()
  await expect.poll(mirrored, { timeout: 20_000 }).toEqual(['named', 'orders'])
})

it('a failover and its dry run name the groups that were running', { timeout: 60_000 }, async () => {
  await using old = await startKafka({ topics: ['orders'] })
  await using next = await startKafka()
  await using kafka = new Kafka({ brokers: old.brokers })
  void kafka.consumer({ groupId: 'totals', topics: ['orders'] }).run(() => {})
  const mirror = (...args: string[]) => output('mirror', ...args, '-b', next.bootstrapServers)
  await mirror('create', 'dr', '--from', old.bootstrapServers, '--topics', 'orders')
  await expect
    .poll(() => mirror('failover', 'dr', '--dry-run'), LONG_TIMEOUT)
    .toMatch(/repeat or miss.*\n +group totals/)
  expect(await mirror('failover', 'dr', '--yes')).toMatch(/has stopped.*group totals/s)
})

it.each(['promote', 'failover'])(
  '%s gets past a query that the source has dropped',
  { timeout: 60_000 },
  async (verb) => {
    await using old = await startKafka({ topics: ['sales'], sql: true })
    await using next = await startKafka()
    await using kafka = new Kafka({ brokers: next.brokers })
    const [a, b] = [
      ['-b', old.bootstrapServers],
      ['-b', next.bootstrapServers],
    ] as const
    const sql = (text: string) => output('sql', text, '--yes', '--server', old.sqlUrl, ...a)
    const groups = async () => (await kafka.admin().groups.list()).map(({ groupId }) => groupId)
    await runWith('{"region":"EU"}\n', 'produce', 'sales', ...a)
    await sql(`create stream sales (region string) with (kafka_topic = 'sales', value_format = 'json');
    create table counts as select region, count(*) as n from sales group by region;`)
    await output('mirror', 'create', 'dr', '--from', a[1], '--topics', '.*', '--no-schemas', ...b)
    await expect.poll(groups, LONG_TIMEOUT).toHaveLength(1)
    await sql('drop table counts delete topic')
    if (verb === 'promote') {
      const { err } = await run('mirror', 'promote', 'dr', '--timeout', '3s', ...b)
      const topics = /canceled.* ottla topic delete (.*)/.exec(err)![1]!.split(' ')
      expect(topics).toHaveLength(5)
      expect(await output('consume', 'COUNTS', '-e', ...b)).toBe('{"N":1}\n')
      await output('topic', 'delete', ...topics, '--yes', ...b)
    }
    // With these offsets, the same query would later skip the records that it had already counted.
    await expect.poll(groups, LONG_TIMEOUT).toEqual([])
    await output('mirror', verb, 'dr', '--yes', ...b)
    await output('mirror', 'reverse', 'dr', '--yes', ...b)
  },
)
