// Karapace's own tests of its HTTP interface, with the registry of Ottla. Each test gets an empty registry.
// The texts of errors are not compared.
//
//   PYTHON=PATH node interop/registry/karapace.test.ts CHECKOUT [ARGUMENTS OF PYTEST]
//
// CHECKOUT is a clone of github.com/Aiven-Open/karapace at commit 3bbc1f8d. PYTHON is a Python 3.12 with its requirements, pytest and pytest-timeout.
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join, resolve } from 'node:path'
import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import type { LazyService } from '../../packages/app/cli/src/lazy-service.ts'
import { startRegistry } from '../../packages/app/cli/src/registry-server.ts'
import { runCommand } from '../harness/process.ts'
import { DIFFERENCES } from './karapace-differences.ts'

/** The other files test the insides of Karapace, its logins and its REST proxy. */
const FILES = [
  'schema',
  'schema_avro_references',
  'schema_compatibility',
  'schema_protobuf',
  'dependencies_compatibility_protobuf',
  'jsonschema',
]

const PYTEST =
  '-m pytest -p karapace_fixtures --noconftest -o addopts= --import-mode=importlib -q --tb=short --show-capture=no'

const [folder, ...more] = process.argv.slice(2)
if (folder === undefined) throw new Error('name the folder with the clone of Karapace')
const checkout = resolve(folder)

const broker = await startKafka()
const connect = async (): Promise<Kafka> => new Kafka({ brokers: broker.brokers, logger: 'error' })
let registry: LazyService | undefined
let count = 0

async function newRegistry(): Promise<string> {
  await registry?.close()
  const topic = `schemas-${++count}`
  registry = await startRegistry({ host: '127.0.0.1', port: 0, connect, topic, groupId: topic })
  await registry.open()
  return JSON.stringify({ url: registry.url, schemas_topic: topic, bootstrap_servers: broker.brokers })
}

const control = createServer((_, response) => void newRegistry().then((text) => response.end(text)))
await once(control.listen(0, '127.0.0.1'), 'listening')
const { stdout, stderr } = await runCommand(
  process.env['PYTHON'] ?? 'python3',
  [...PYTEST.split(' '), ...more, ...FILES.map((name) => join(checkout, 'tests', 'integration', `test_${name}.py`))],
  {
    timeoutMs: 1_800_000,
    env: {
      PYTHONPATH: [import.meta.dirname, join(checkout, 'src'), checkout].join(':'),
      NEW_REGISTRY: `http://127.0.0.1:${(control.address() as AddressInfo).port}`,
    },
  },
)
control.close()
await registry?.close()
await broker.stop()

const counts = { passed: 0, differ: 0, skipped: 0, failed: 0 }
for (const [, line] of stdout.matchAll(/^RESULT (.*)$/gm)) {
  const [id, outcome, text] = JSON.parse(line!) as [string, 'passed' | 'failed' | 'skipped', string]
  const name = id.split('::')[1]!
  const isKnown = DIFFERENCES.some(({ tests }) => tests.includes(name) || tests.includes(name.split('[')[0]!))
  if (outcome === 'failed' && isKnown) counts.differ++
  else if (outcome === 'failed' || isKnown) {
    counts.failed++
    console.log(`FAIL   ${name}${isKnown ? ' is listed as a difference, but does not fail' : `\n${text}`}`)
  } else counts[outcome]++
}
if (counts.passed === 0) console.log(stdout, stderr)
console.log(`${counts.differ} known differences, ${counts.skipped} skipped by Karapace`)
console.log(`${counts.passed} passed, ${counts.failed} failed`)
process.exitCode = counts.failed === 0 && counts.passed > 0 ? 0 : 1
