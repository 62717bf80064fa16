/** A hostile source may ruin its mirror, but not the target cluster. `HOSTILE_SEEDS=100..199` runs other seeds. */

import { SimRandom } from '@ottla/io-sim'
import { Mirrors } from '@ottla/platform'
import { forgeResponses, hostOf } from '@ottla/server/test-support'
import { expect, it } from 'vitest'
import { addressOf, TwoClusters } from './mirror.test-support.ts'

const [first = 1, last = first] = (process.env['HOSTILE_SEEDS'] ?? '1..6').split('..').map(Number)
const TARGETS = [11, 12, 13]
const TOPICS = ['a', 'b', 'c', 'd', 'e', 'f']
const ROUNDS = 12

it.for(Array.from({ length: last - first + 1 }, (_, n) => first + n))('the target survives seed %i', async (seed) => {
  const properties = {
    'log.cleaner.backoff.ms': '1000',
    'log.retention.check.interval.ms': '1000',
    'log.initial.task.delay.ms': '0',
  }
  const two = await TwoClusters.start({ targetNodes: TARGETS.length, properties })
  const { a: source, b: target } = two
  const configs = { 'cleanup.policy': 'compact,delete', 'segment.ms': '2000' }
  await two.run(source.admin().topics.create(TOPICS.map((name) => ({ name, partitions: 1, configs }))))
  await two.run(source.admin().groups.commit('billing', { topic: 'a', partition: 0, offset: 0 }))
  await two.run(target.admin().topics.create({ name: 'own', partitions: 1 }))
  await two.run(new Mirrors(target).create('dr', { from: addressOf(1), topics: '.*', groups: '.*' }))
  // Odd seeds let the mirror start undisturbed, so that more of them get as far as copying records.
  if (seed % 2 === 1) await two.caughtUp()
  using forgery = forgeResponses(hostOf(1), TARGETS.map(hostOf), new SimRandom(seed))
  const producer = source.producer({ transactionalId: 't' })
  for (let round = 0; round < ROUNDS; round++) {
    await two.run(
      producer.transact((transaction) =>
        Promise.all(TOPICS.map((topic) => transaction.send(topic, { key: 'k', value: 'v' }))),
      ),
    )
    await two.write(target, 'own', `${round}`)
    await two.source.clock.runFor(1000)
  }
  expect(forgery.count).toBeGreaterThan(0)
  for (const id of TARGETS) expect(two.target.node(id).notHealthy()).toBeNull()

  // Recovery reads whatever the mirror has stored.
  for (const id of TARGETS) two.target.kill(id)
  await two.target.startAll()
  await two.write(target, 'own', 'last')
  expect(await two.read(target, 'own')).toHaveLength(ROUNDS + 1)
  await two.run(new Mirrors(target).describe('dr'))
  for (const id of TARGETS) expect(two.target.node(id).notHealthy()).toBeNull()
})
