import { expect, it } from 'vitest'
import { parseJsonBody, requireJsonType } from './body.ts'

it.each([undefined, 'text/plain', 'text/plain; application/json'])(
  'rejects the content type %s, which another site can send',
  (type) => {
    const exchange = { incoming: { headers: { 'content-type': type } } } as Parameters<typeof requireJsonType>[0]
    expect(() => requireJsonType(exchange)).toThrow(expect.objectContaining({ status: 415 }))
  },
)

it.each([
  ['invalid UTF-8', Buffer.from('"\xff"', 'latin1'), 400],
  ['numbers that expand to many digits', `[${Array(20).fill('1e-999').join()}]`, 413],
])('rejects a body with %s', (_, body, status) => {
  expect(() => parseJsonBody(body, 'exact')).toThrow(expect.objectContaining({ status }))
})
