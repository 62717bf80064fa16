import { once } from 'node:events'
import { createServer, OutgoingMessage } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { PassThrough, type Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { SimClock } from '@ottla/io-sim'
import * as v from 'valibot'
import { beforeAll, expect, it } from 'vitest'
import type { Exchange } from './forward.ts'
import {
  createApi,
  type HttpError,
  jsonObject,
  readBody,
  respond,
  toRequestListener,
  validateInput,
  verbatim,
} from './index.ts'

const globals = [Request, Response]
let port: number

beforeAll(async () => {
  const app = createApi({ onError: (error) => respond((error as HttpError).status, 'text/plain', error.message) })
  app.get('/names/:name', ({ req }) => respond(200, 'text/plain', req.param('name')))
  app.post('/size', async (c) => respond(200, 'text/plain', String((await readBody(c.env, { maxBytes: 10 })).length)))
  const server = createServer(toRequestListener(app)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  port = (server.address() as AddressInfo).port
  return () => server.close().closeAllConnections()
})

async function call(path: string, init?: RequestInit): Promise<[number, string]> {
  const response = await fetch(`http://127.0.0.1:${port}${path}`, init)
  return [response.status, await response.text()]
}

it.each(['a/b', '100%', '%2F', '%25', 'a\nb', 'ä ?#', '*', ':name', ':.shop:orders'])(
  'decodes the name %j once',
  async (name) => {
    expect(await call(`/names/${encodeURIComponent(name)}`)).toEqual([200, name])
  },
)

it('ignores a trailing slash, and refuses wrong paths and methods', async () => {
  expect(await call('/names/a/')).toEqual([200, 'a'])
  expect(await call('/names/:name')).toEqual([200, ':name'])
  expect(await call('/names//')).toEqual([404, 'HTTP 404 Not Found'])
  expect(await call('/names/a', { method: 'PUT' })).toEqual([405, 'HTTP 405 Method Not Allowed'])
  expect(await call('/names/%E0')).toEqual([400, 'invalid path segment "%E0"'])
})

it('responds to HEAD with the length and no body, also without a host', async () => {
  const socket = connect(port, '127.0.0.1')
  socket.write('HEAD /names/abc HTTP/1.0\r\n\r\n')
  expect(await text(socket)).toMatch(/^HTTP\/1.1 200 .*content-length: 3\r\n.*\r\n\r\n$/s)
})

it('limits bodies with and without a length', async () => {
  const chunked = (body: string): RequestInit => ({ method: 'POST', body: new Blob([body]).stream(), duplex: 'half' })
  expect(await call('/size', chunked('x'.repeat(10)))).toEqual([200, '10'])
  expect(await call('/size', chunked('x'.repeat(11)))).toEqual([413, 'the request body exceeds 10 bytes'])
  expect((await call('/size', { method: 'POST', body: 'x'.repeat(11) }))[0]).toBe(413)
})

function exchangeOf(incoming: Readable): Exchange {
  return { incoming, outgoing: new OutgoingMessage() } as Exchange
}

it('refuses a body with too many JSON values before anybody parses it', async () => {
  const exchange = exchangeOf(new PassThrough().end('['.repeat(250_001)))
  await expect(readBody(exchange)).rejects.toThrow('exceeds the limit of 250000 JSON values')
})

it('refuses a body that is cut off while it is read, or before', async () => {
  const exchange = exchangeOf(new PassThrough())
  const reading = readBody(exchange)
  exchange.incoming.destroy()
  await expect(reading).rejects.toThrow('the request body is incomplete')
  await expect(readBody(exchange)).rejects.toThrow('the request body is incomplete')
})

it('closes the connection of a body that arrives too slowly', async () => {
  const clock = new SimClock()
  const exchange = exchangeOf(new PassThrough())
  await expect(clock.drive(readBody(exchange, { timeout: { clock, ms: 1000 } }))).rejects.toMatchObject({ status: 408 })
  expect(exchange.outgoing.getHeader('connection')).toBe('close')
})

it('leaves the global Request and Response alone', () => {
  expect(Request).toBe(globals[0])
  expect(Response).toBe(globals[1])
})

it.each([
  [null, 'the body must be a JSON object'],
  [[], 'the body must be a JSON object'],
  [{}, '`users` is required'],
  [{ users: null }, '`users` must be an array'],
  [{ users: [{ role: 'secret' }] }, '`users.0.role` must be one of reader, writer'],
])('names the wrong field of %j', (body, message) => {
  const schema = jsonObject({ users: v.array(jsonObject({ role: v.picklist(['reader', 'writer']) })) })
  expect(() => validateInput(schema, body)).toThrow(expect.objectContaining({ status: 400, message }) as Error)
})

it('prefixes a message with its field unless it is verbatim, whatever its wording', () => {
  expect(() => validateInput(jsonObject({ id: v.string('is invalid') }), { id: 1 })).toThrow(/^`id` is invalid$/)
  expect(() => validateInput(jsonObject({ id: v.string(verbatim('must do')) }), { id: 1 })).toThrow(/^must do$/)
})
