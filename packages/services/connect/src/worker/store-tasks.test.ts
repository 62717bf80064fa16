import { expect, it } from 'vitest'
import { startConnect } from '../connect.test-support.ts'
import { datagenSource } from '../connectors/generated.ts'
import { storeTasks } from './store-tasks.ts'

it('with exactly-once, an old task cannot commit after its work has moved to a different task id', async () => {
  const { kafka, worker } = await startConnect({ 'exactly.once.source.support': 'enabled' })
  await kafka.admin().topics.create('out')
  const old = await kafka.producer({ transactionalId: 'connect-cluster-c-1' }).beginTransaction()
  await old.send('out', { value: 'late' })
  const wanted = { name: 'c', connector: datagenSource, resolved: {}, tasks: [{ part: 'b' }, { part: 'a' }] }
  await storeTasks(worker().host, worker().configs, wanted)
  await expect(old.commit()).rejects.toMatchObject({ code: 'PRODUCER_FENCED' })
  await old.abort().catch(() => {})
})
