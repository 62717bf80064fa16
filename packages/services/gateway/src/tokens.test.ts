import { expect, it } from 'vitest'
import { ask, setUp } from './gateways.test-support.ts'
import { checkGrant, grantedKeys, TokenProducers, Tokens } from './tokens.ts'

const SECRET = 'k'.repeat(32)
const GRANT = { credentials: null, read: [], write: ['orders'], keys: null }
const tokens = new Tokens(SECRET)

it('accepts a token until the millisecond at which it expires', async () => {
  const token = await tokens.seal({ ...GRANT, expiresAt: 1000 })
  expect(await tokens.open(token, 999)).toMatchObject(GRANT)
  await expect(tokens.open(token, 1000)).rejects.toMatchObject({ code: 40_102 })
})

it('rejects a token that was altered, or sealed with another secret', async () => {
  const token = await tokens.seal({ ...GRANT, expiresAt: 1000 })
  await expect(new Tokens('x'.repeat(32)).open(token, 0)).rejects.toMatchObject({ code: 40_101 })
  const parts = token.split('.')
  for (const [index, part] of parts.entries()) {
    const altered = parts.with(index, `${part.slice(0, -8)}AAAAAAAA`).join('.')
    await expect(tokens.open(altered, 0)).rejects.toMatchObject({ code: 40_101 })
  }
})

it('writes no record for an expired token', async () => {
  const { another } = await setUp({ topics: [{ name: 'orders', partitions: 1 }] })
  const { url } = await another({ secret: SECRET })
  const produce = async (value: string, expiresAt: number) => {
    const authorization = `Bearer ${await tokens.seal({ ...GRANT, expiresAt })}`
    return await ask(`POST ${url}/topics/orders/records`, { records: [{ value }] }, { authorization })
  }
  expect(await produce('expired', Date.now() - 60_000)).toMatchObject({ status: 401, json: { error_code: 40_102 } })
  expect(await produce('valid', Date.now() + 3_600_000)).toMatchObject({ status: 200 })
  expect((await ask(`GET ${url}/topics/orders/partitions/0/records`)).json.records).toMatchObject([{ value: 'valid' }])
})

const LIMITED = { ...GRANT, id: 'id', keys: ['"ann"', '"ben"'], expiresAt: 1000 }
const withCode = (code: number) => expect.objectContaining({ code }) as Error

it('shares no key between gateways without a secret', async () => {
  const token = await new Tokens(null).seal(LIMITED)
  await expect(new Tokens(null).open(token, 0)).rejects.toMatchObject({ code: 40_101 })
})

it('grants only the listed operation on the listed topics', () => {
  checkGrant(null, 'read', 'orders')
  checkGrant(LIMITED, 'write', 'orders')
  expect(() => checkGrant(LIMITED, 'read', 'orders')).toThrow(withCode(40_301))
  expect(() => checkGrant(LIMITED, 'write', 'payroll')).toThrow(withCode(40_301))
})

it('limits a request to the granted keys, even if it names none', () => {
  expect(grantedKeys(LIMITED, [])).toEqual(new Set(LIMITED.keys))
  expect(grantedKeys({ ...LIMITED, keys: [] }, [])).toEqual(new Set())
  for (const grant of [LIMITED, null]) expect(grantedKeys(grant, ['"ann"'])).toEqual(new Set(['"ann"']))
  expect(() => grantedKeys(LIMITED, ['"ann"', '"eve"'])).toThrow(withCode(40_301))
})

it('distinguishes an exhausted producer quota from a request that can never fit', () => {
  const producers = new TokenProducers()
  expect(() => producers.take(LIMITED, 501, 0)).toThrow(withCode(413))
  producers.take(LIMITED, 500, 0)
  expect(() => producers.take(LIMITED, 1, 0)).toThrow(withCode(429))
})
