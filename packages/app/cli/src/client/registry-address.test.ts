import { Kafka } from '@ottla/client'
import { registryConnection } from '@ottla/client/internal'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { unlessForeign } from './registry-address.ts'

it('uses the default registry only for its own cluster', async () => {
  await using own = await startKafka({ registry: true })
  await using other = await startKafka()
  const listSubjects = async ({ brokers }: typeof other) => {
    await using kafka = new Kafka({ brokers })
    return await unlessForeign(registryConnection(own.registryUrl, false), kafka).request('GET', '/subjects')
  }
  expect(await listSubjects(own)).toMatchObject({ status: 200 })
  await expect(listSubjects(other)).rejects.toThrow('it serves another cluster')
})
