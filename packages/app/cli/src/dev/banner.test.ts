import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { CliError, devCommand, errorText, ottlaCommand, VERSION } from '@ottla/host/process'
import { describe, expect, it, vi } from 'vitest'
import { parseKeyValues } from '../input/key-values.ts'
import { createUnservedRequestLogger } from '../node/not-served.ts'
import { createActivityLogger } from './activity.ts'
import { type BannerInfo, banner, bannerJson, styleFor } from './banner.ts'

const STARTED: BannerInfo = {
  kafka: '127.0.0.1:9092',
  http: 'http://127.0.0.1:8080',
  registry: 'http://127.0.0.1:8081',
  gateway: 'http://127.0.0.1:8082',
  connect: 'http://127.0.0.1:8083',
  sql: 'http://127.0.0.1:8088',
  data: '/project/.ottla',
  displayDataDir: '.ottla',
  clusterId: 'MkU3OEVBNTcwNTJENDM2Qg',
  readyMs: 123,
  topic: 'orders',
  command: 'npx ottla',
  memoryCommand: 'npx ottla dev --memory',
}

describe('the banner', () => {
  it('shows the addresses, the start time and commands to try', () => {
    expect(banner(STARTED, styleFor({}, {}))).toBe(
      [
        '',
        `  ottla ${VERSION}   ready in 123 ms   data in .ottla (in memory: npx ottla dev --memory)`,
        '  ➜ Kafka    127.0.0.1:9092',
        '  ➜ Console  http://127.0.0.1:8080   see topics and consumers in your browser',
        '  ➜ Schemas  http://127.0.0.1:8081   a registry for Avro, JSON Schema and Protobuf',
        '  ➜ Gateway  http://127.0.0.1:8082   REST and live events for browsers and functions',
        '  ➜ Connect  http://127.0.0.1:8083   moves data between topics and other systems',
        '  ➜ SQL      http://127.0.0.1:8088   persistent queries and the ksqlDB API',
        '  ➜ Metrics  http://127.0.0.1:8080/metrics   also /healthz, /readyz',
        '',
        '  try   echo hello | npx ottla produce orders',
        '        npx ottla consume orders',
        "        new Kafka({ brokers: ['127.0.0.1:9092'] })   // KafkaJS",
        '  stop  Ctrl-C',
        '',
        '',
      ].join('\n'),
    )
  })

  it('names the cluster in its examples if it is not the default one', () => {
    const text = banner({ ...STARTED, kafka: '127.0.0.1:19092' }, styleFor({}, {}))
    expect(text).toContain('npx ottla consume orders -b 127.0.0.1:19092\n')
  })

  it('is one line of JSON for programs', () => {
    const line = bannerJson(STARTED)
    expect(line.indexOf('\n')).toBe(line.length - 1)
    expect(JSON.parse(line)).toEqual({
      kafka: '127.0.0.1:9092',
      http: 'http://127.0.0.1:8080',
      registry: 'http://127.0.0.1:8081',
      gateway: 'http://127.0.0.1:8082',
      connect: 'http://127.0.0.1:8083',
      sql: 'http://127.0.0.1:8088',
      data: '/project/.ottla',
      clusterId: 'MkU3OEVBNTcwNTJENDM2Qg',
      readyMs: 123,
    })
  })

  it('has colours on a terminal, unless NO_COLOR is set', () => {
    expect(styleFor({ isTTY: true }, {})('bold', 'x')).toBe('\u001b[1mx\u001b[0m')
    expect(styleFor({ isTTY: true }, { NO_COLOR: '' })('bold', 'x')).toBe('\u001b[1mx\u001b[0m')
    expect(styleFor({ isTTY: true }, { NO_COLOR: '1' })('bold', 'x')).toBe('x')
    expect(styleFor({ isTTY: false }, {})('bold', 'x')).toBe('x')
  })

  it('names the version of the package', () => {
    const manifest = readFileSync(join(import.meta.dirname, '..', '..', 'package.json'), 'utf8')
    expect((JSON.parse(manifest) as { version: string }).version).toBe(VERSION)
  })
})

describe('activity lines', () => {
  it('report each client once a minute, and no client can forge a line', () => {
    const lines: string[] = []
    let now = 0
    const events = createActivityLogger(
      (line) => lines.push(line.replace(/^ {2}\d\d:\d\d:\d\d /, '')),
      () => now,
    )
    const more = {
      principal: 'User:ANONYMOUS',
      writes: new Map<string, number>(),
      totals: { requests: 0, bytesIn: 0, bytesOut: 0 },
    }
    const client = { id: 'a\nb', software: 'kafkajs', version: '2.2.4', host: '::1', ...more }
    events.clientConnected!(client)
    events.clientConnected!(client)
    now += 60_000
    events.clientConnected!({ ...client, id: 'c', software: 'unknown', version: 'unknown' })
    events.clientConnected!(client)
    events.topicCreated!({ name: 'orders', partitions: 6, automatic: false })
    events.topicCreated!({ name: 'logs', partitions: 1, automatic: true })
    events.topicDeleted!('logs')
    events.groupStable!('ship', 3, 2)
    events.groupStable!('ship', 4, 0)
    expect(lines).toEqual([
      'client "a\\nb" (kafkajs 2.2.4) connected\n',
      'client "c" connected\n',
      'client "a\\nb" (kafkajs 2.2.4) connected\n',
      'topic orders created (6 partitions)\n',
      'topic logs auto-created (1 partition)\n',
      'topic logs deleted\n',
      'group "ship" formed: 2 members, generation 3\n',
    ])
  })
})

describe('a client that uses a missing feature', () => {
  it('gets a single hint, however many requests it sends', () => {
    const lines: string[] = []
    const tell = createUnservedRequestLogger((text) => lines.push(text))
    const client = { id: 'shop\n', software: 'apache-kafka-java', version: '4.3.0', host: '10.0.0.9' }
    const transactions = { feature: 'transactions', advice: 'Remove transactional.id.' }
    for (let count = 0; count < 3; count++) tell({ ...client, ...transactions })
    tell({ id: '', software: 'unknown', version: 'unknown', host: '::1', feature: 'share groups', advice: 'None.' })
    expect(lines).toEqual([
      'client "shop\\n" (apache-kafka-java 4.3.0) at 10.0.0.9 requested transactions. Remove transactional.id.',
      'a client at ::1 requested share groups. None.',
    ])
    for (let count = 0; count < 2000; count++) tell({ ...client, ...transactions, id: String(count) })
    tell({ ...client, ...transactions })
    expect(lines.filter((line) => line.includes('shop'))).toHaveLength(2)
  })
})

describe('errors', () => {
  it('are one line if the user can repair them, and show their stack otherwise', () => {
    const disk = (code: string) =>
      Object.assign(new Error('lock /d/.lock'), { name: 'DiskError', operation: 'lock', path: '/d/.lock', code })
    expect(errorText(disk('ELOCKED'))).toBe(
      '/d is locked: another process, Ottla or Apache Kafka, is using this directory',
    )
    expect(errorText(disk('EACCES'))).toBe('/d/.lock: permission denied')
    expect(errorText(disk('EIO'))).toBe('/d/.lock: lock failed with EIO')
    expect(errorText(disk('EROFS'))).toBe('/d/.lock: the file system is read-only')
    expect(errorText(Object.assign(new Error('two\nlines'), { name: 'ConfigError' }))).toBe('two lines')
    expect(errorText(new Error('a bug'))).toContain('    at ')
  })

  it('keep the lines of a list that a command has composed', () => {
    expect(errorText(new CliError('not ready:\n  a\n  b'))).toBe('not ready:\n         a\n         b')
  })

  it('show commands as the user can type them', () => {
    const advice = Object.assign(new Error('run `ottla storage format -t $(ottla storage random-uuid)`'), {
      name: 'StorageError',
    })
    vi.stubEnv('OTTLA_COMMAND', 'npx ottla')
    expect(errorText(advice)).toBe('run `npx ottla storage format -t $(npx ottla storage random-uuid)`')
    vi.unstubAllEnvs()
    expect(ottlaCommand({}, '/usr/local/bin/ottla')).toBe('ottla')
    expect(ottlaCommand({}, '/shop/node_modules/.bin/ottla')).toBe('npx ottla')
    expect(ottlaCommand({ npm_command: 'exec' }, 'C:\\shop\\node_modules\\ottla\\launcher.mjs')).toBe('npx ottla')
    expect(devCommand({}, '/shop/node_modules/.bin/ottla')).toBe('npx ottla dev')
    expect(devCommand({ OTTLA_DEV_COMMAND: 'npm start --' })).toBe('npm start --')
  })

  it('explain how to write key=value options', () => {
    expect([...parseKeyValues('--override', ['a = b=c', 'd='])]).toEqual([
      ['a', 'b=c'],
      ['d', ''],
    ])
    expect(() => parseKeyValues('--override', ['=x'])).toThrow('--override =x: expected key=value')
  })
})
