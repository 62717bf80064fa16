// Karapace's own tests of its REST proxy, with the gateway of Ottla. The texts of errors are not compared.
// registry/karapace.test.ts says what KARAPACE_CHECKOUT and PYTHON are.

import { join, resolve } from 'node:path'
import { startKafka } from '@ottla/testing'
import { test } from 'vitest'
import { checkKarapace } from '../registry/karapace.ts'
import { DIFFERENCES } from './karapace-differences.ts'

test("Karapace's own tests pass, except for the known differences", { timeout: 2_000_000 }, async ({ skip }) => {
  const folder = process.env['KARAPACE_CHECKOUT']
  if (folder === undefined) return skip('KARAPACE_CHECKOUT does not name a checkout of Karapace')
  await using cluster = await startKafka({
    registry: true,
    gateway: true,
    config: { 'auto.create.topics.enable': false },
  })
  await checkKarapace(resolve(folder), {
    files: ['kafka_rest_apis'],
    plugin: join(import.meta.dirname, 'karapace_rest_fixtures.py'),
    env: {
      // Records without a key stay in one partition until they fill a batch. So its result depends on the machine.
      PYTEST_ADDOPTS: '-k "not test_publish_random_partitioning"',
      KAFKA: cluster.bootstrapServers,
      REGISTRY: cluster.registryUrl,
      GATEWAY: cluster.gatewayUrl,
    },
    differences: DIFFERENCES,
  })
})
