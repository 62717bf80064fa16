import { setImmediate } from 'node:timers/promises'
import { Kafka } from '@ottla/client'
import { serviceContext } from '@ottla/service-kit'
import { expect, it } from 'vitest'
import { Election } from './election.ts'

it.each(['prepare', 'release'] as const)('`%s` lets another primary begin only after its own changes', async (step) => {
  await using kafka = new Kafka({ brokers: ['127.0.0.1:1'], logger: 'error' })
  const self = { host: 'a', port: 1, scheme: 'http' }
  const election = new Election(serviceContext(kafka), 'g', self, null)
  const assignment = { master: election.memberId, master_identity: { ...self, master_eligibility: true } }
  await election.take(Buffer.from(JSON.stringify(assignment)))
  const write = Promise.withResolvers<string>()
  const change = election.change(
    () => write.promise,
    () => Promise.resolve('forwarded'),
  )
  const round = election[step]().then(() => 'ended')
  expect(await Promise.race([round, setImmediate('waits')])).toBe('waits')
  write.resolve('written')
  expect(await Promise.all([change, round])).toEqual(['written', 'ended'])
})
