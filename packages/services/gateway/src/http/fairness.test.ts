/** One caller must not take what the others need. */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { ask, basic, listen, SECURED, setUp } from '../gateways.test-support.ts'
import { TokenProducers, Tokens } from '../tokens.ts'

const WAIT = { timeout: 60_000 }
const BOTH = { ...SECURED, 'super.users': 'User:admin;User:bob' }
const ONE = { records: [{ value: 1 }] }

function send(url: string, text: string): Socket {
  const socket = connect(Number(new URL(url).port), '127.0.0.1').on('error', () => {})
  onTestFinished(() => void socket.destroy())
  socket.write(text)
  return socket
}

const head = (request: string, more = ''): string => `${request} HTTP/1.1\r\nHost: localhost\r\n${more}\r\n`

it('a token is limited to 100 streams, however it is encoded', async () => {
  const { url } = await setUp({ topics: ['a'] })
  const eventsUrl = async (): Promise<string> =>
    `${url}/topics/a/events?token=${(await ask(`POST ${url}/tokens`, { read: ['a'] })).json.token}`
  const greedy = await eventsUrl()
  const streams = await Promise.all(Array.from({ length: 100 }, () => listen(greedy)))
  await expect(listen(greedy)).rejects.toThrow('own token')
  for (const end of ['=', '==', '*', '%20']) await expect(listen(greedy + end)).rejects.toThrow(/own token|not valid/)
  await listen(await eventsUrl())
  streams[0]!.close()
  await expect.poll(() => listen(greedy), WAIT).toBeDefined()
})

it('unfinished bodies of one user leave room for others', async () => {
  const { url } = await setUp({ topics: ['a'], config: BOTH })
  const size = 8 * 1024 * 1024
  const start = head(
    'POST /topics/a/records',
    `Authorization: ${basic('bob').authorization}\r\nContent-Length: ${size}\r\n`,
  )
  const body = ' '.repeat(size - 1)
  const refusals: string[] = []
  for (let count = 0; count < 17; count++) {
    const socket = send(url, start).on('data', (bytes) => refusals.push(bytes.toString().slice(9, 12)))
    await new Promise((written) => socket.write(body, written))
  }
  await expect.poll(() => refusals.length, WAIT).toBeGreaterThan(0)
  expect(new Set(refusals)).toEqual(new Set(['429']))
  const large = { records: [{ value: 'x'.repeat(500_000) }] }
  expect((await ask(`POST ${url}/topics/a/records`, large, basic('admin'))).status).toBe(200)
})

it('a write is not refused after Kafka has stored it', async () => {
  const { url } = await setUp({ topics: ['a'] })
  const { token } = (await ask(`POST ${url}/tokens`, { write: ['a'] })).json
  const path = `/topics/a/records?token=${token}`
  const size = 8 * 1024 * 1024
  // If the probe below takes the last free bytes first, the upload is rejected instead and must be repeated.
  const holdMemory = (bytes: number): void => {
    const start = head(`POST ${path}`, `Content-Length: ${size}\r\n`)
    send(url, start + ' '.repeat(bytes)).once('data', (response) => {
      if (response.includes('HTTP/1.1 429')) holdMemory(bytes)
    })
  }
  // The body fits into the rest of the token's share, and its response does not.
  holdMemory(size - 1)
  holdMemory(size - 200_000)
  const padded = JSON.stringify({ records: [] }).padEnd(250_000)
  await expect.poll(async () => (await ask(`POST ${url}${path}`, padded)).status, WAIT).toBe(429)
  const records = Array.from({ length: 10_000 }, () => ({ value: 1 }))
  expect((await ask(`POST ${url}${path}`, { records })).status).toBe(200)
})

it('one user cannot stream all topics', async () => {
  const topics = Array.from({ length: 101 }, (_, at) => `t${at}`)
  const { url } = await setUp({ topics, config: BOTH })
  const some = (at: number): string => `${url}/topics/${topics.slice(at, at + 10).join()}/events`
  const streams = []
  for (let at = 0; at < 100; at += 10) streams.push(await listen(some(at), basic('bob')))
  await expect(listen(some(100), basic('bob'))).rejects.toThrow('This user has too many topics')
  const last = await listen(some(100), basic('admin'))
  for (const stream of [last, streams[0]!]) stream.close()
  await expect.poll(() => listen(some(0), basic('bob')), WAIT).toBeDefined()
})

it('pipelined requests behind a stream hold no memory, also after their connection has ended', async () => {
  const { kafka, url } = await setUp({ topics: ['a'] })
  await kafka.producer().send('a', { value: Buffer.alloc(900_000, 1) })
  const read = '/topics/a/partitions/0/records'
  const socket = send(url, head('GET /topics/a/events') + head(`GET ${read}`).repeat(40))
  await once(socket, 'data')
  // They share a connection to the broker with the pipelined ones, so they end after those would.
  const statuses = async (): Promise<number[]> => [
    (await ask(`GET ${url}${read}`)).status,
    (await ask(`GET ${url}${read}`)).status,
  ]
  expect(await statuses()).toEqual([200, 200])
  socket.destroy()
  expect(await statuses()).toEqual([200, 200])
})

it('answers pipelined requests in order, and ends a connection with too many', async () => {
  const { url } = await setUp({ topics: ['a'] })
  const body = JSON.stringify(ONE)
  const post = head('POST /topics/a/records', `Content-Length: ${body.length}\r\n`) + body
  let text = ''
  send(url, post.repeat(3)).on('data', (bytes) => (text += bytes.toString()))
  await expect.poll(() => text.match(/(?<="offset":)\d/g), WAIT).toEqual(['0', '1', '2'])
  const flood = send(url, head('GET /topics/a/events').repeat(1000)).resume()
  await expect.poll(() => flood.closed, WAIT).toBe(true)
})

it('limits the producer ids that a token can create', async () => {
  const { url } = await setUp({ topics: [{ name: 'a', partitions: 100 }] })
  const { token } = (await ask(`POST ${url}/tokens`, { write: ['a'] })).json
  const records = Array.from({ length: 100 }, (_, partition) => ({ value: 1, partition }))
  const statuses: number[] = []
  for (let key = 0; key < 8; key++) {
    const headers = { 'idempotency-key': `${key}` }
    statuses.push((await ask(`POST ${url}/topics/a/records?token=${token}`, { records }, headers)).status)
  }
  expect([statuses[4], statuses[7]]).toEqual([200, 429])
  expect((await ask(`POST ${url}/topics/a/records?token=${token}`, ONE)).status).toBe(200)
})

it('a token gets one more producer each second', async () => {
  const [tokens, producers] = [new Tokens(null), new TokenProducers()]
  const grant = await tokens.open(
    await tokens.seal({ credentials: null, read: [], write: [], keys: null, expiresAt: 1 }),
    0,
  )
  producers.take(grant, 500, 0)
  producers.take({ ...grant, id: 'other' }, 500, 0)
  expect(() => producers.take(grant, 2, 1999)).toThrow('too many')
  producers.take(grant, 2, 2000)
})

it('failed logins for the issuer of a token do not lock out its holders', async () => {
  const { url } = await setUp({ topics: ['a'], config: SECURED })
  const { token } = (await ask(`POST ${url}/tokens`, { write: ['a'] }, basic('admin'))).json
  const guess = head('GET /topics', `Authorization: ${basic('admin', 'wrong').authorization}\r\n`)
  expect((await ask(`GET ${url}/topics`, undefined, basic('admin', 'wrong'))).status).toBe(401)
  const guesses = Array.from({ length: 150 }, () => once(send(url, guess), 'data').then(String, String))
  await Promise.any(guesses.map(async (one) => expect(await one).toContain(' 429 ')))
  expect((await ask(`POST ${url}/topics/a/records?token=${token}`, ONE)).status).toBe(200)
})
