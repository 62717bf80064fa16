// Runs each scenario with KafkaJS 2.2.4 and with the replacement, on a new broker, and compares what they observe.
import { createRequire } from 'node:module'
import { join } from 'node:path'
import replacement from '@ottla/client/kafkajs'
import { describe, expect, test } from 'vitest'
import { npmModules } from '../harness/cache.ts'
import { looseValues } from './kafkajs-behavior/loose-values.ts'
import { retries } from './kafkajs-behavior/retries.ts'
import { observe } from './kafkajs-behavior/scenario.ts'

const original = createRequire(import.meta.url)(join(npmModules, 'kafkajs')) as typeof replacement

describe.each(Object.entries({ retries, 'loose values': looseValues }))('%s', (_, scenarios) => {
  test.for(Object.entries(scenarios))('%s', { concurrent: true, timeout: 60_000 }, async ([, scenario]) => {
    const expected = await observe(original.Kafka, scenario)
    expect(await observe(replacement.Kafka, scenario)).toEqual(expected)
  })
})
