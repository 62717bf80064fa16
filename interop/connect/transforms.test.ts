// The files in packages/services/connect/testdata have the results of Apache Kafka's and Debezium's transformations and
// converters, and `npm test` compares Ottla's with them. This test checks that Java still gives these results. After a
// change of the cases, write the files again: `npm run interop -- connect/transforms --update`.

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { jsonNumber, parseJson } from '@ottla/base'
import { expect, test } from 'vitest'
import { classes, jars, rootDir } from '../harness/cache.ts'
import { JVM } from '../harness/targets/kafka.ts'
import * as converters from './checks/converter-cases.ts'
import * as debezium from './checks/debezium-cases.ts'
import * as outbox from './checks/outbox-cases.ts'
import { cases, records, type TransformCase } from './checks/transform-cases.ts'

type Json = Readonly<Record<string, unknown>>
type Case = TransformCase & { readonly inputs: string }

const INPUTS: Readonly<Record<string, readonly object[]>> = {
  records,
  changes: debezium.records,
  outbox: outbox.records,
  ...converters.inputs,
}

const TRANSFORMATIONS: readonly Case[] = [
  ...cases.map((one) => ({ ...one, name: `org.apache.kafka.connect.transforms.${one.name}`, inputs: 'records' })),
  ...debezium.cases.map((one) => ({ ...one, inputs: 'changes' })),
  ...outbox.cases.map((one) => ({ ...one, inputs: 'outbox' })),
]

/** One line for each case. `shown` gets Java's response, unless that is an error. */
function resultsOfJava(all: readonly Case[], shown: (result: unknown, input: Json) => unknown): object[] {
  const questions = all.flatMap(({ name, config, inputs }) =>
    INPUTS[inputs]!.map((input) => ({ class: name, config, input })),
  )
  const path = [classes('connect-4.4.0'), jars('connect-4.4.0'), jars('debezium-3.7.1')].join(':')
  const done = spawnSync('java', [...JVM, '-Duser.timezone=UTC', '-cp', path, 'Transforms'], {
    input: questions.map((question) => JSON.stringify(question)).join('\n'),
    encoding: 'utf8',
    maxBuffer: 256 << 20,
  })
  if (done.status !== 0) throw new Error(`Transforms.java ended with ${done.status}: ${done.stderr}`)
  const responses = done.stdout.trimEnd().split('\n').values()
  return all.map(({ name, config, inputs }) => {
    const results = INPUTS[inputs]!.map((input) => {
      const response = JSON.parse(responses.next().value!) as Json
      return 'error' in response ? 'error' : shown(response['result'], input as Json)
    })
    return { class: name, config, inputs, results }
  })
}

const parsed = (text: unknown): unknown => (text === null ? null : parseJson(text as string))
const isObject = (value: unknown): value is Json => typeof value === 'object' && value !== null && !Array.isArray(value)

function parsedRecord(record: Json): Json {
  const headers = (record['headers'] as Json[]).map(({ key, data }) => ({ key, data: parsed(data) }))
  return { ...record, key: parsed(record['key']), value: parsed(record['value']), headers }
}

/** Only what has changed. In an object, `~` removes a field. In an array, `#3` is the fourth item from before. */
function patch(before: unknown, after: unknown): unknown {
  if (Array.isArray(before) && Array.isArray(after)) {
    return after.map((item: unknown) => {
      const at = before.findIndex((old) => isDeepStrictEqual(old, item))
      return at < 0 ? item : `#${at}`
    })
  }
  if (!isObject(before) || !isObject(after)) return after
  const changed = Object.keys({ ...before, ...after }).filter((name) => !isDeepStrictEqual(before[name], after[name]))
  return Object.fromEntries(changed.map((name) => [name, name in after ? patch(before[name], after[name]) : '~']))
}

async function expectFile(name: string, lines: readonly object[]): Promise<void> {
  const exact = (_key: string, value: unknown): unknown =>
    typeof value === 'bigint' ? jsonNumber(String(value)) : value
  const file = join(rootDir, 'packages', 'services', 'connect', 'testdata', `${name}.jsonl`)
  await expect(lines.map((line) => `${JSON.stringify(line, exact)}\n`).join('')).toMatchFileSnapshot(file)
}

test('the stored inputs are those of the cases', async () => {
  await expectFile(
    'inputs',
    Object.entries(INPUTS).flatMap(([list, all]) => all.map((input) => ({ list, input }))),
  )
})

test("the stored results of transformations are Java's", async () => {
  const changes = (result: unknown, input: Json): unknown =>
    result === null ? null : patch(parsedRecord(input), parsedRecord({ ...input, ...(result as Json) }))
  await expectFile('transformations', resultsOfJava(TRANSFORMATIONS, changes))
})

test("the stored results of converters are Java's", async () => {
  await expectFile(
    'converters',
    resultsOfJava(converters.cases, (result, input) => ('data' in input ? result : parsed(result))),
  )
})
