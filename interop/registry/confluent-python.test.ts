// Confluent's client with the schema registry: Avro, JSON Schema and Protobuf, and a schema that must be refused. First
// with the registry of `ottla dev`, where the broker must also refuse records without a schema, and the client
// exchanges records with the converters of Connect. Then with two registries for Apache Kafka: the second one takes
// over when the first one is killed.

import { join } from 'node:path'
import { formats } from '@ottla/schema'
import { test } from 'vitest'
import { exchangeWithConverters } from '../connect/converters.ts'
import { interopDir, pythonSchemaModules } from '../harness/cache.ts'
import { type Child, killChild, runCommand, stopChild, until } from '../harness/process.ts'
import { freshKafka } from '../harness/targets/kafka.ts'
import { freshDev } from '../harness/targets/ottla.ts'
import { startRegistry } from './registry.ts'

const START_MS = 60_000

/** Throws with the output of the client if something is wrong. */
async function useSerializers(bootstrap: string, registry: string, ...options: string[]): Promise<void> {
  const script = join(interopDir, 'registry', 'schemas.py')
  const { code, stderr } = await runCommand('python3', [script, bootstrap, registry, pythonSchemaModules, ...options], {
    timeoutMs: 120_000,
  })
  if (code !== 0) throw new Error(`the client failed: ${stderr.trim().split('\n').slice(-3).join(' ')}`)
}

async function withOttla(): Promise<void> {
  const target = await freshDev()
  try {
    const banner = await until('the banner', START_MS, () => /^\{.*\}$/m.exec(target.output())?.[0])
    const { registry } = JSON.parse(banner) as { registry: string }
    await useSerializers(target.bootstrap, registry, 'enforced')
    await exchangeWithConverters(registry)
  } finally {
    await target.kill()
  }
}

async function register(url: string, subject: string, schema: string): Promise<unknown> {
  const response = await fetch(`${url}/subjects/${subject}/versions`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ schema }),
  })
  return ((await response.json()) as { id?: unknown }).id
}

async function withKafka(): Promise<void> {
  const target = await freshKafka()
  const children: Child[] = []
  try {
    const registries = await Promise.all([startRegistry(target.bootstrap), startRegistry(target.bootstrap)])
    children.push(...registries.map(({ child }) => child))
    // The registry with the first address makes the changes.
    const [first, second] = registries.sort((a, b) => (a.url < b.url ? -1 : 1))
    await useSerializers(target.bootstrap, second.url)
    const id = await register(first.url, 'before', '"long"')
    await killChild(first.child)
    const same = await until('the second registry makes changes', START_MS, async () => {
      return (await register(second.url, 'after', '"long"')) as number | undefined
    })
    if (same !== id) throw new Error(`the same schema has the ids ${String(id)} and ${same}`)
    const next = await register(second.url, 'after-key', '"int"')
    if (next !== same + 1) throw new Error(`the next schema has the id ${String(next)}, not ${same + 1}`)
  } finally {
    await Promise.all(children.map((child) => stopChild(child)))
    await target.kill()
  }
}

/** The test cases of the Avro project must get the same response here, with the same broken rules. */
async function avroCases(): Promise<void> {
  const script = join(interopDir, 'registry', 'avro_cases.py')
  const { code, stdout, stderr } = await runCommand('python3', [script, pythonSchemaModules], { timeoutMs: 120_000 })
  if (code !== 0) throw new Error(`the tests of the Avro project failed: ${stderr.trim()}`)
  const avro = formats['AVRO']!
  const cases = stdout.trim().split('\n')
  for (const line of cases) {
    const [reader, writer, isCompatible, rules] = JSON.parse(line) as [string, string, boolean, string[]]
    const problems = avro.parse(reader, [], true).problemsReading(avro.parse(writer, [], true))
    const found = [...new Set(problems.map(({ rule }) => rule))].sort()
    if (isCompatible === (found.length === 0) && found.join() === rules.join()) continue
    throw new Error(`Avro says ${isCompatible} ${rules.join()}, not ${found.join()}: ${reader} reads ${writer}`)
  }
  if (cases.length < 100) throw new Error(`the Avro project has only ${cases.length} cases`)
}

test('the cases of the Avro project', avroCases)
test('Ottla', withOttla)
test('Apache Kafka', withKafka)
