import { Kafka } from '@ottla/client'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { output, run } from '../commands.test-support.ts'

describe('ottla topic and ottla config', () => {
  let server: RunningKafka
  beforeAll(async () => {
    server = await startKafka()
  })
  afterAll(async () => {
    vi.unstubAllEnvs()
    await server.stop()
  })
  beforeEach(() => vi.stubEnv('OTTLA_BROKERS', server.bootstrapServers))

  it('shows the local and the remote bytes of a tiered topic, and its upload lag', async () => {
    await using tiered = await startKafka()
    vi.stubEnv('OTTLA_BROKERS', tiered.bootstrapServers)
    await output('topic', 'create', 'history', '-c', 'remote.storage.enable=true', '-c', 'local.retention.ms=1h')
    await using kafka = new Kafka({ brokers: tiered.brokers })
    await kafka.producer().send('history', { value: 'x'.repeat(50_000) })
    await tiered.clock.advance('2h')
    await kafka.producer().send('history', { value: 'x'.repeat(2000) })
    expect(await output('topic', 'describe', 'history')).toMatch(
      /LOCAL MB +REMOTE MB +UPLOAD LAG.*\n.* 0.002 +0.05 +1 /,
    )
  })

  it('creates, shows, grows and deletes topics', async () => {
    expect(await run('topic', 'ls')).toMatchObject({
      err: expect.stringContaining('There are no topics yet') as string,
    })
    expect(await output('topic', 'create', 'orders', 'payments', '-p', '2', '-c', 'retention.ms=5000')).toBe(
      'created orders with 2 partitions\ncreated payments with 2 partitions\n',
    )
    expect(await output('topic', 'add-partitions', 'orders', '1')).toBe('orders has 3 partitions\n')
    expect(await output('topic', 'ls')).toBe(
      `TOPIC     PARTITIONS  REPLICAS
orders             3         1
payments           2         1
`,
    )
    const described = await output('topic', 'describe', 'payments')
    expect(described.replace(/ {2}[\w-]{22}\n/, '  ID\n')).toBe(
      `payments  ID
retention.ms=5000

PARTITION  LEADER  REPLICAS  IN-SYNC  START  END  RECORDS
        0       1  1         1            0    0        0
        1       1  1         1            0    0        0
`,
    )
    expect(JSON.parse(await output('topic', 'ls', '-o', 'json'))).toMatchObject([{ name: 'orders', partitions: 3 }, {}])
    expect(await output('topic', 'ls', '-o', 'csv')).toBe('TOPIC,PARTITIONS,REPLICAS\norders,3,1\npayments,2,1\n')
    expect(await output('topic', 'delete', 'payments', '--yes')).toBe('deleted payments\n')
  })

  it('suggests corrections, and uses a distinct exit code for each kind of error', async () => {
    await output('topic', 'create', 'mistakes')
    const failures: Record<string, readonly [number, unknown]> = {
      'topic describe mistake': [3, 'ottla: topic "mistake" does not exist. Did you mean mistakes?\n'],
      'topic describe zzzzzzz': [3, 'ottla: topic "zzzzzzz" does not exist. List them with `ottla topic ls`.\n'],
      'topic create mistakes': [5, expect.stringContaining('TOPIC_ALREADY_EXISTS')],
      'topic delete mistakes': [2, 'ottla: mistakes: Deletes the topic and 0 records: add --yes to confirm\n'],
      'topic creat x': [2, expect.stringContaining('Did you mean create?')],
      'topic config mistakes retention.mss=1': [2, expect.stringContaining('Did you mean retention.ms')],
      'topic ls -X sasl.mechanisms=PLAIN': [
        2,
        'ottla: sasl.mechanism=plain requires sasl.username and sasl.password\n',
      ],
      'topic ls -b 127.0.0.1:1': [7, expect.stringContaining('Nothing is listening at this address')],
    }
    for (const [args, [code, err]] of Object.entries(failures)) {
      expect(await run(...args.split(' ')), args).toMatchObject({ code, err })
    }
    expect(await output('help', 'topic', 'create')).toContain('Usage: ottla topic create')
    expect(await output('topic', 'create', 'mistakes', '--if-not-exists')).toBe('mistakes exists already\n')
  })

  it('changes configs, and shows their old values', async () => {
    await output('topic', 'create', 'set')
    expect(await output('topic', 'config', 'set', 'retention.ms=1', 'cleanup.policy=compact')).toBe(
      'retention.ms: 604800000 -> 1\ncleanup.policy: delete -> compact\n',
    )
    expect(await output('config', 'topic', 'set', '--reset', 'retention.ms')).toBe('retention.ms: 1 -> default\n')
    expect(await output('config', 'topic', 'set')).toContain('cleanup.policy       compact  topic\n')
    expect(await output('config', 'broker', '1', '--all', '-o', 'csv')).toContain('\nnode.id,1,static-broker\n')
  })

  it('sets a replication throttle, which a broker does not describe until it is set', async () => {
    expect(await output('config', 'broker', '1', 'follower.replication.throttled.rate=1000')).toContain(
      'not set -> 1000',
    )
  })

  it('accepts a new key for the defaults of all brokers, after another one was set', async () => {
    await output('config', 'broker', 'default', 'log.cleaner.backoff.ms=1000')
    await output('config', 'broker', 'default', 'log.cleaner.threads=2')
    expect(await output('config', 'broker', 'default', '-o', 'csv')).toContain('\nlog.cleaner.threads,2,')
  })
})
