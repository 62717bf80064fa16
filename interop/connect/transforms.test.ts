// Applies every transformation of Kafka Connect and one of Debezium to the same records, with the Java classes and with
// Ottla's.

import { spawnSync } from 'node:child_process'
import { type ConnectRecord, type Data, JsonConverter, transformations } from '@ottla/connect'
import { beforeAll, expect, test } from 'vitest'
import { classes, jars } from '../harness/cache.ts'
import { JVM } from '../harness/targets/kafka.ts'
import * as debezium from './checks/debezium-cases.ts'
import { cases, records, type TransformCase } from './checks/transform-cases.ts'

interface Question {
  readonly class: string
  readonly config: TransformCase['config']
  readonly record: Readonly<Record<string, unknown>>
}

/** The record after the transformation, or an error. */
type Answer = { readonly record: unknown } | { readonly error: string }

const PACKAGE = 'org.apache.kafka.connect.transforms.'
const all = [
  ...cases.map((one) => ({ ...one, name: PACKAGE + one.name, records })),
  ...debezium.cases.map((one) => ({ ...one, records: debezium.records })),
]
const questions: Question[] = all.flatMap(({ name, config, records }) =>
  records.map((record) => ({ class: name, config, record: { ...record } })),
)

const json = new JsonConverter({ schemas: true, decimals: 'BASE64' })

function responsesOfKafka(): Answer[] {
  const path = [classes('connect-4.4.0'), jars('connect-4.4.0'), jars('debezium-3.7.1')].join(':')
  const done = spawnSync('java', [...JVM, '-cp', path, 'Transforms'], {
    input: questions.map((question) => JSON.stringify(question)).join('\n'),
    encoding: 'utf8',
    maxBuffer: 256 << 20,
  })
  if (done.status !== 0) throw new Error(`Transforms.java ended with ${done.status}: ${done.stderr}`)
  return done.stdout
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as Answer)
}

function responseOfOttla({ class: name, config, record }: Question): Answer {
  try {
    const type = transformations.find((one) => one.class === name)!
    const changed = type.make(config)(recordOf(record))
    return { record: changed === null ? null : shown(changed) }
  } catch (error) {
    return { error: (error as Error).message }
  }
}

function recordOf(from: Question['record']): ConnectRecord {
  const data = (text: unknown): Data => json.fromBytes('', text === null ? null : Buffer.from(text as string))
  const headers = from['headers'] as { key: string; data: string }[]
  return {
    ...(from as unknown as ConnectRecord),
    key: data(from['key']),
    value: data(from['value']),
    headers: headers.map((header) => ({ key: header.key, data: data(header.data) })),
  }
}

function shown({ topic, partition, timestamp, key, value, headers }: ConnectRecord): object {
  const text = (data: Data): string | null => json.toBytes('', data)?.toString() ?? null
  const shownHeaders = headers.map((header) => ({ key: header.key, data: text(header.data) }))
  return { topic, partition, timestamp, key: text(key), value: text(value), headers: shownHeaders }
}

/** The order of fields without a schema depends on hash codes in Java. */
function comparable(response: Answer): unknown {
  if ('error' in response) return 'an error'
  return JSON.parse(JSON.stringify(response), (key, value: unknown) =>
    (key === 'key' || key === 'value' || key === 'data') && typeof value === 'string' && value.startsWith('{')
      ? (JSON.parse(value) as unknown)
      : value,
  )
}

/** Apache Kafka throws an error here, and Ottla does what the documentation of the transformation says. */
function isMeant({ class: name, record }: Question): boolean {
  const part = name.endsWith('$Key') ? 'key' : 'value'
  // Null has no fields to hide.
  if (name.includes('MaskField')) return record[part] === null
  // Only the schemas of structs can be changed.
  return name.includes('SetSchemaMetadata') && !String(record[part]).includes('"struct"')
}

let wanted: Answer[]
beforeAll(() => {
  wanted = responsesOfKafka()
})

for (const name of new Set(questions.map((question) => question.class))) {
  test(name.replace(PACKAGE, ''), () => {
    for (const [at, question] of questions.entries()) {
      if (question.class !== name || ('error' in wanted[at]! && isMeant(question))) continue
      const got = responseOfOttla(question)
      expect
        .soft(comparable(got), JSON.stringify({ config: question.config, got, wanted: wanted[at] }))
        .toStrictEqual(comparable(wanted[at]!))
    }
  })
}
