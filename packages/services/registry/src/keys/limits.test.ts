import { Kafka } from '@ottla/client'
import { hashPersonId } from '@ottla/schema'
import { serviceContext } from '@ottla/service-kit'
import { startKafka } from '@ottla/testing'
import { afterAll, expect, it } from 'vitest'
import { DataKeys } from './data-keys.ts'
import { PersonKeys } from './person-keys.ts'

const server = await startKafka()
const kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
afterAll(async () => {
  await kafka.close()
  await server.stop()
})
const deks = new DataKeys(serviceContext(kafka), 'deks', 5)
await deks.create({ name: 'k', kmsType: 'local-kms', kmsKeyId: 'id', shared: false })

it('the data keys of one subject leave room for those of others', async () => {
  const create = (subject: string, version: number): Promise<unknown> =>
    deks.create({ kekName: 'k', subject, algorithm: 'AES256_GCM', version, encryptedKeyMaterial: 'AAAA' })
  for (const version of [1, 2]) await create('greedy', version)
  await expect(create('greedy', 3)).rejects.toMatchObject({ code: 40972 })
  await create('other', 1)
})

it('the keys of persons need a KEK, and leave room for those of other subjects', async () => {
  const persons = new PersonKeys(kafka, 'persons', deks, 4)
  const create = (subject: string, id: string, kekName = 'k'): Promise<unknown> =>
    persons.create({ person: hashPersonId(id), kekName, subject }, 'AAAA')
  await expect(create('greedy', 'a', 'invented')).rejects.toMatchObject({ code: 40470 })
  for (const id of ['a', 'b', 'b']) await create('greedy', id)
  await expect(create('greedy', 'c')).rejects.toMatchObject({ code: 40972 })
  await create('other', 'a')
  await persons.destroy(hashPersonId('a'))
  await create('greedy', 'c')
})
