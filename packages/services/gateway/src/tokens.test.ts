import { expect, it } from 'vitest'
import { ask, setUp } from './gateways.test-support.ts'
import { Tokens } from './tokens.ts'

const SECRET = 'k'.repeat(32)
const GRANT = { credentials: null, read: [], write: ['orders'], keys: null }
const tokens = new Tokens(SECRET)

it('accepts a token until the millisecond at which it expires', () => {
  const token = tokens.seal({ ...GRANT, expiresAt: 1000 })
  expect(tokens.open(token, 999)).toMatchObject(GRANT)
  expect(() => tokens.open(token, 1000)).toThrow(expect.objectContaining({ code: 40_102 }))
})

it('writes no record for an expired token', async () => {
  const { another } = await setUp({ topics: [{ name: 'orders', partitions: 1 }] })
  const { url } = await another({ secret: SECRET })
  const produce = (value: string, expiresAt: number) => {
    const authorization = `Bearer ${tokens.seal({ ...GRANT, expiresAt })}`
    return ask(`POST ${url}/topics/orders/records`, { records: [{ value }] }, { authorization })
  }
  expect(await produce('expired', Date.now() - 60_000)).toMatchObject({ status: 401, json: { error_code: 40_102 } })
  expect(await produce('valid', Date.now() + 3_600_000)).toMatchObject({ status: 200 })
  expect((await ask(`GET ${url}/topics/orders/partitions/0/records`)).json.records).toMatchObject([{ value: 'valid' }])
})
