import { expect, it } from 'vitest'
import { decodeValue } from './decode.ts'
import { detectSchema } from './frame.ts'
import { RecordDecoder } from './record-decoder.ts'
import { RegistryClient } from './registry-client.ts'

const SHORT = '00000000010261'
const EIGHT_BYTES = '0000000001046162'

/** Every schema of the registry is `"string"`. With the status null, it is unreachable. */
function setUp(status: number | null, isRegistryOptional = true) {
  const state = { status, now: 0, requests: 0 }
  const request = async () => {
    state.requests++
    if (state.status === null) throw new Error('refused')
    return { status: state.status, body: JSON.stringify({ schema: '"string"', message: 'no' }) }
  }
  const registry = new RegistryClient({ url: 'http://registry', request } as never)
  const decoder = new RecordDecoder(registry, { monotonic: () => state.now }, { isRegistryOptional })
  const decode = (hex: string, part: 'key' | 'value' = 'value') =>
    decoder.decode(detectSchema(Buffer.from(hex, 'hex'), null)!, { topic: 't', part, read: decodeValue })
  return { state, decode }
}

it.each([
  [200, 'decoded', 'decoded', 'decoded'],
  [404, 'lookup-failed', 'plain', 'plain'],
  [403, 'lookup-failed', 'lookup-failed', 'plain'],
  [null, 'lookup-failed', 'lookup-failed', 'plain'],
  [401, 'lookup-failed', 'lookup-failed', 'lookup-failed'],
  [500, 'lookup-failed', 'lookup-failed', 'lookup-failed'],
])('after status %s, a value is %s, a key %s, and eight bytes are %s', async (status, ...kinds) => {
  const { decode } = setUp(status)
  const results = [await decode(SHORT), await decode(SHORT, 'key'), await decode(EIGHT_BYTES)]
  expect(results.map(({ kind }) => kind)).toEqual(kinds)
})

it('does not assume a long during the outage of a registry that is known to exist', async () => {
  expect(await setUp(null, false).decode(EIGHT_BYTES)).toMatchObject({ kind: 'lookup-failed' })
  const { state, decode } = setUp(200)
  await decode(SHORT)
  state.status = null
  expect(await decode('0000000002046162')).toMatchObject({ kind: 'lookup-failed' })
  expect(await decode(EIGHT_BYTES)).toMatchObject({ value: 'ab' })
})

it('tells damaged values from binary keys, and keeps the schema of both for masking', async () => {
  const { decode } = setUp(200)
  expect(await decode('00000000017e')).toMatchObject({ kind: 'malformed' })
  expect(await decode(`${SHORT}ffff`, 'key')).toEqual({ kind: 'plain', schemaExists: true })
})

it.each([
  [404, 2],
  [null, 1],
])('caches status %s briefly', async (status, requests) => {
  const { state, decode } = setUp(status)
  for (const hex of [SHORT, SHORT, '00000000020261']) await decode(hex)
  expect(state.requests).toBe(requests)
  Object.assign(state, { status: 200, now: 5000 })
  expect(await decode(SHORT)).toMatchObject({ value: 'a' })
})

it('finds a new schema whose id a long has just probed', async () => {
  const { state, decode } = setUp(404)
  await decode(EIGHT_BYTES, 'key')
  state.status = 200
  expect(await decode(SHORT)).toMatchObject({ value: 'a' })
})
