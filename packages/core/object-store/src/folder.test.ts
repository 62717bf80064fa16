import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Clock } from '@ottla/base'
import { SimBucket } from '@ottla/io-sim'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { conformance } from './conformance.test-support.ts'
import { checkObjectStore, hasConditionalWrites, openObjectStore } from './index.ts'

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'ottla-store-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

describe.each([
  ['a folder', () => openObjectStore(join(newFolder(), 'new', 'store'))],
  // Without delays it needs no clock.
  ['the simulated bucket', async () => new SimBucket().connect({} as Clock)],
])('%s', (_name, open) => {
  it.each(Object.entries(conformance))('%s', async (_case, check) => await check(await open()))
})

it.skipIf(process.platform === 'win32')('lets only the owner read its files and folders', async () => {
  const root = join(newFolder(), 'backup')
  const store = await openObjectStore(root)
  await store.put('topics/connect-configs', Buffer.from('password'))
  store.close()
  for (const path of ['', 'topics', 'topics/connect-configs']) expect(statSync(join(root, path)).mode & 0o077).toBe(0)
})

it('hides temporary files, and removes old ones and empty folders', async () => {
  const folder = newFolder()
  const uploads = join(folder, '.ottla-uploads')
  mkdirSync(uploads)
  for (const name of ['old', 'running']) writeFileSync(join(uploads, name), '')
  utimesSync(join(uploads, 'old'), 0, 0)
  const store = await openObjectStore(pathToFileURL(folder).href)
  await store.put('a/b/c', Buffer.from('x'))
  await store.delete('a/b/c')
  expect((await store.list('')[Symbol.asyncIterator]().next()).done).toBe(true)
  expect([readdirSync(folder), readdirSync(uploads)]).toEqual([['.ottla-uploads'], ['running']])
})

it('aborts a call at its deadline', async () => {
  const store = await openObjectStore(newFolder(), { timeoutMs: 50 })
  const put = store.put('a', { size: 1, read: () => new Promise(() => {}) })
  await expect(put).rejects.toMatchObject({ code: 'unavailable' })
  await expect(put).rejects.toThrow('within 50 ms')
})

it('detects a store that ignores the condition of a write', async () => {
  const bucket = new SimBucket()
  const store = bucket.connect({} as Clock)
  expect(await hasConditionalWrites(store)).toBe(true)
  const put = store.put.bind(store)
  vi.spyOn(store, 'put').mockImplementation((key, body) => put(key, body))
  expect(await hasConditionalWrites(store)).toBe(false)
  expect(bucket.objects.size).toBe(0)
})

it('reports a path that is a file', async () => {
  const file = join(newFolder(), 'file')
  writeFileSync(file, '')
  await expect(checkObjectStore(await openObjectStore(file), { write: false })).rejects.toThrow('Choose a folder')
})

it.each([
  ['s3://id:secret@bucket/a', {}, 'must not contain credentials'],
  ['s3://bucket?secret-key=secret', {}, 'parameter "secret-key"'],
  ['s3://bucket?endpoint=http://id:secret@host', {}, 'without credentials'],
  ['s3://bucket?path-style=1', {}, 'true or false'],
  ['s3://bucket?region=a', { region: 'b' }, 'set twice'],
  ['s3://bucket/a/../b', {}, 'not a valid key'],
  ['s3:///a', {}, 'no valid bucket'],
  ['s3://bucket', { accessKeyId: 'id' }, 'set both'],
  ['s3://bucket', { partSizeBytes: 1000 }, 'at least'],
  ['gs://bucket', {}, '?endpoint='],
  ['file://folder', {}, 'three slashes'],
  ['folder', { region: 'a' }, 'a setting for S3'],
])('refuses %s with %j', async (url, options, message) => {
  await expect(openObjectStore(url, options)).rejects.toThrow(message)
})
