// The object store with a real server for S3.

import { randomUUID } from 'node:crypto'
import type { ObjectStore } from '@ottla/base'
import { checkObjectStore, type ObjectStoreOptions, openObjectStore } from '@ottla/object-store'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { conformance } from '../../packages/core/object-store/src/conformance.test-support.ts'
import { BUCKET, KEY, SECRET, startMinioServer } from '../harness/minio.ts'

const minio = await startMinioServer()
afterAll(minio.stop)

/** An empty store. */
async function open(options: ObjectStoreOptions = {}, bucket = BUCKET): Promise<ObjectStore> {
  const login = { endpoint: minio.url, accessKeyId: KEY, secretAccessKey: SECRET }
  const store = await openObjectStore(`s3://${bucket}/${randomUUID()}`, { ...login, ...options })
  onTestFinished(() => store.close())
  return store
}

test.each(Object.entries(conformance))('%s', async (_name, check) => await check(await open()))

test('lists more than one page', async () => {
  const store = await open()
  const keys = Array.from({ length: 1050 }, (_, at) => String(at).padStart(4, '0'))
  for (let at = 0; at < keys.length; at += 50) {
    await Promise.all(keys.slice(at, at + 50).map((key) => store.put(key, Buffer.alloc(1))))
  }
  const found: string[] = []
  for await (const { key } of store.list('')) found.push(key)
  expect(found).toEqual(keys)
})

test.each([
  ['The server does not know the access key', { accessKeyId: 'nobody' }, BUCKET],
  ['The secret does not belong to the access key', { secretAccessKey: 'wrong' }, BUCKET],
  ['The bucket does not exist', {}, 'missing'],
])('says: %s', async (message, options, bucket) => {
  const store = await open(options, bucket)
  await expect(checkObjectStore(store, { write: true })).rejects.toThrow(message)
  await expect(store.get('a')).rejects.toMatchObject({ code: 'refused' })
})
