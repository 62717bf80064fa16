// Daily counts over the real earthquakes and flights of vega-datasets, through the command line.

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { expect, onTestFinished, test } from 'vitest'
import { cacheDir } from '../harness/cache.ts'
import { stopChild } from '../harness/process.ts'
import { freshStart, ottlaChild, runOttla } from '../harness/targets/ottla.ts'

const DAY_MS = 86_400_000
const DECLARATION =
  "create stream events (name string, ts bigint) with (kafka_topic = 'events', value_format = 'json', timestamp = 'ts');"
const DAILY =
  'select name, windowstart as first_ms, count(*) as n from events window tumbling (size 1 day) group by name'

interface Event {
  readonly name: string
  readonly ts: number
}

const pathOf = (file: string): string => join(cacheDir, 'npm-datasets/node_modules/vega-datasets/data', file)

function dataset<T>(file: string): T {
  return JSON.parse(readFileSync(pathOf(file), 'utf8')) as T
}

function dailyCounts(events: readonly Event[]): string[] {
  const groups = Map.groupBy(events, ({ name, ts }) => `${name},${ts - (ts % DAY_MS)}`)
  return ['NAME,FIRST_MS,N', ...Array.from(groups, ([group, { length }]) => `${group},${length}`)].sort()
}

/** Returns a function that runs statements, and resolves to the sorted lines of standard output and standard error. */
async function load(events: readonly Event[]): Promise<(statements: string) => Promise<string[]>> {
  const broker = await freshStart({ 'log.retention.ms': -1 })
  onTestFinished(() => broker.stop())
  await using kafka = new Kafka({ brokers: [broker.bootstrap] })
  await kafka.admin().topics.create({ name: 'events', partitions: 3 })
  await kafka.producer().sendBatch(
    'events',
    events.map((event, index) => ({ partition: index % 3, value: JSON.stringify(event) })),
  )
  return async (statements) => {
    const child = ottlaChild([
      'sql',
      '-b',
      broker.bootstrap,
      '--no-server',
      '-e',
      '-o',
      'csv',
      DECLARATION + statements,
    ])
    onTestFinished(async () => {
      await stopChild(child)
    })
    let output = ''
    for (const stream of [child.process.stdout, child.process.stderr]) {
      stream.on('data', (chunk) => (output += String(chunk)))
    }
    await once(child.process, 'close')
    expect(child.process.exitCode, output).toBe(0)
    return output.trim().split('\n').sort()
  }
}

test('earthquakes, newest first', { timeout: 120_000 }, async () => {
  const { features } = dataset<{ features: { properties: { net: string; time: number } }[] }>('earthquakes.json')
  const events = features.map(({ properties }) => ({ name: properties.net, ts: properties.time }))
  const sql = await load(events)
  expect(events).toHaveLength(1707)
  expect(await sql(DAILY)).toEqual(dailyCounts(events))
  expect(await sql(`create table daily as ${DAILY}; select name, first_ms, n from daily`)).toEqual(dailyCounts(events))
})

test('a backlog of flights', { timeout: 120_000 }, async () => {
  const flights = dataset<{ origin: string; date: string }[]>('flights-20k.json')
  const events = flights.map(({ origin, date }) => ({ name: origin, ts: Date.parse(`${date} UTC`) }))
  const sql = await load(events)
  expect(await sql(DAILY)).toEqual(dailyCounts(events))
  expect(await sql(`create table daily as ${DAILY}; select name, first_ms, n from daily`)).toEqual(dailyCounts(events))
})

test('`ottla produce` loads the files with their keys and timestamps', { timeout: 120_000 }, async () => {
  const broker = await freshStart({ 'log.retention.ms': -1, 'num.partitions': 6 })
  onTestFinished(() => broker.stop())
  const roundTrip = async (file: string, key: string, timestamp: string): Promise<string[]> => {
    await runOttla([
      'produce',
      file,
      pathOf(file),
      '--key-field',
      key,
      '--timestamp-field',
      timestamp,
      '-c',
      'retention.ms=-1',
      '-b',
      broker.bootstrap,
    ])
    return (await runOttla(['consume', file, '-e', '-f', '%k %d\\n', '-b', broker.bootstrap])).trim().split('\n').sort()
  }
  const { features } = dataset<{ features: { id: string; properties: { time: number } }[] }>('earthquakes.json')
  expect(await roundTrip('earthquakes.json', 'id', 'properties.time')).toEqual(
    features.map(({ id, properties }) => `${id} ${properties.time}`).sort(),
  )
  const flights = dataset<{ origin: string; date: string }[]>('flights-20k.json')
  expect(await roundTrip('flights-20k.json', 'origin', 'date')).toEqual(
    flights.map(({ origin, date }) => `${origin} ${Date.parse(`${date} UTC`)}`).sort(),
  )
  expect(await roundTrip('seattle-weather.csv', 'weather', 'date')).toHaveLength(1461)
})
