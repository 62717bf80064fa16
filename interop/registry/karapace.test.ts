// Karapace's own tests of its HTTP interface, with the registry of Ottla. Each test gets an empty registry.
// The texts of errors are not compared.
//
// KARAPACE_CHECKOUT is a clone of github.com/Aiven-Open/karapace at commit 3bbc1f8d.
// PYTHON is a Python 3.12 with its requirements, pytest and pytest-timeout.

import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join, resolve } from 'node:path'
import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { test } from 'vitest'
import type { LazyService } from '../../packages/app/host/src/services/lazy-service.ts'
import { startRegistry } from '../../packages/app/host/src/services/registry-service.ts'
import { checkKarapace } from './karapace.ts'
import { DIFFERENCES } from './karapace-differences.ts'

/** The other files test the insides of Karapace, and its logins. `gateway/` has those of its REST proxy. */
const FILES = [
  'schema',
  'schema_avro_references',
  'schema_compatibility',
  'schema_protobuf',
  'dependencies_compatibility_protobuf',
  'jsonschema',
]

test("Karapace's own tests pass, except for the known differences", { timeout: 2_000_000 }, async ({ skip }) => {
  const folder = process.env['KARAPACE_CHECKOUT']
  if (folder === undefined) return skip('KARAPACE_CHECKOUT does not name a checkout of Karapace')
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
  await checkKarapace(checkout, {
    files: FILES.map((name) => `test_${name}.py`),
    plugin: join(import.meta.dirname, 'karapace_fixtures.py'),
    env: { NEW_REGISTRY: `http://127.0.0.1:${(control.address() as AddressInfo).port}` },
    differences: DIFFERENCES,
  })
  control.close()
  await registry?.close()
  await broker.stop()
})
