import { deepStrictEqual, equal, ok, rejects } from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import type { ObjectSource, ObjectStore } from '@ottla/base'
import { checkObjectStore } from './check.ts'

const bytes = (text: string): Buffer => Buffer.from(text)
const LARGE_BYTES = 17 * 1024 * 1024 + 3

async function keysOf(store: ObjectStore, prefix = ''): Promise<string[]> {
  const keys: string[] = []
  for await (const { key } of store.list(prefix)) keys.push(key)
  return keys
}

const sourceOf = (all: Buffer): ObjectSource => ({
  size: all.length,
  read: async ({ position, length }) => all.subarray(position, position + length),
})

/** What every store must do. Each case gets an empty store. */
export const conformance: Readonly<Record<string, (store: ObjectStore) => Promise<void>>> = {
  'returns what was put last, also nothing': async (store) => {
    await store.put('a/b', bytes('first'))
    await store.put('a/b', bytes('2nd'))
    await store.put('empty', sourceOf(bytes('')))
    deepStrictEqual([await store.get('a/b'), await store.get('empty')], [bytes('2nd'), bytes('')])
    for (const key of ['a', 'a/c', 'a/b/c']) await rejects(store.get(key), { code: 'missing' })
  },
  'returns exactly a range, or fails': async (store) => {
    await store.put('k', bytes('0123456789'))
    deepStrictEqual(await store.get('k', { position: 7, length: 3 }), bytes('789'))
    deepStrictEqual(await store.get('k', { position: 0, length: 10 }), bytes('0123456789'))
    for (const position of [8, 10, 99]) await rejects(store.get('k', { position, length: 3 }), { code: 'short' })
    await rejects(store.get('other', { position: 0, length: 1 }), { code: 'missing' })
  },
  'lets one of several writers create an object': async (store) => {
    const puts = ['a', 'b', 'c', 'd'].map((text) =>
      store.put('lock', bytes(text), { ifAbsent: true }).then(
        () => text,
        (error: { code: string }) => error.code,
      ),
    )
    const winners = (await Promise.all(puts)).filter((result) => result !== 'exists')
    deepStrictEqual(winners, [(await store.get('lock')).toString()])
  },
  'lists by prefix in the order of keys, with sizes': async (store) => {
    // Windows does not allow angle brackets in file names.
    const unusual = process.platform === 'win32' ? 'a b+c%20&ü=(1)' : 'a b+c%20&<ü>=(1)'
    const keys = [unusual, 'a-b', 'a/b/c', 'a/d', 'a0', 'b']
    for (const key of keys.toReversed()) await store.put(key, bytes(key))
    deepStrictEqual(await keysOf(store), keys)
    deepStrictEqual(await keysOf(store, 'a'), keys.slice(0, 5))
    deepStrictEqual(await keysOf(store, 'a b+'), keys.slice(0, 1))
    deepStrictEqual(await keysOf(store, 'a/'), ['a/b/c', 'a/d'])
    deepStrictEqual(await keysOf(store, 'c/d'), [])
    for await (const { key, size } of store.list('')) equal((await store.get(key)).length, size)
  },
  'deletes, also twice, and beside writers in the same folder': async (store) => {
    await Promise.all(
      ['a', 'b', 'c'].map(async (name) => {
        for (let round = 0; round < 10; round++) {
          await store.put(`x/y/${name}`, bytes(name))
          await store.delete(`x/y/${name}`)
        }
      }),
    )
    await store.delete('x/y/a')
    deepStrictEqual(await keysOf(store), [])
  },
  'stores a large source whole or not at all': async (store) => {
    const all = randomBytes(LARGE_BYTES)
    await store.put('large', sourceOf(all), { ifAbsent: true })
    await rejects(store.put('large', Buffer.alloc(LARGE_BYTES), { ifAbsent: true }), { code: 'exists' })
    ok((await store.get('large')).equals(all))
    const broken: ObjectSource = {
      size: LARGE_BYTES,
      read: async ({ position, length }) => {
        if (position + length === LARGE_BYTES) throw new Error('the disk broke')
        return Buffer.alloc(length)
      },
    }
    await rejects(store.put('broken', broken), /the disk broke/)
    deepStrictEqual(await keysOf(store), ['large'])
  },
  'refuses keys that leave the store': async (store) => {
    for (const key of ['', '../a', 'a//b', '/a', 'a/.']) {
      for (const call of [() => store.put(key, bytes('')), () => store.get(key), () => store.delete(key)]) {
        await rejects(call, { code: 'refused' })
      }
    }
  },
  'passes the check, which leaves nothing': async (store) => {
    await checkObjectStore(store, { write: true })
    deepStrictEqual(await keysOf(store), [])
  },
  'fails after it is closed': async (store) => {
    store.close()
    await rejects(store.get('a'), { code: 'unavailable' })
  },
}
