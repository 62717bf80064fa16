import { gzipSync } from 'node:zlib'
import { startKafka } from '@ottla/testing'
import { build } from 'esbuild'
import { expect, it } from 'vitest'
import { Gateway, type GatewayError } from './index.ts'

it('has at most 10 KB with gzip, and imports nothing', async () => {
  const { outputFiles, metafile } = await build({
    entryPoints: [`${import.meta.dirname}/index.ts`],
    absWorkingDir: import.meta.dirname,
    bundle: true,
    format: 'esm',
    // An import of a module of Node is an error here.
    platform: 'browser',
    metafile: true,
    write: false,
  })
  expect(Object.keys(metafile.inputs).filter((file) => file.includes('/'))).toEqual([])
  expect(outputFiles[0]!.text).not.toMatch(/\b(?:Buffer|process|require)[.(]/)
  expect(gzipSync(outputFiles[0]!.contents).length).toBeLessThan(10_000)
})

it('keeps long integers and bytes', async () => {
  await using cluster = await startKafka({ gateway: true, topics: ['a', 'b'] })
  const gateway = new Gateway({ url: cluster.gatewayUrl })
  const value = {
    big: -(2n ** 63n),
    text: '"12345678901234567890\\',
    small: 1_234_567_890_123_456,
    real: 0.1234567890123456,
  }
  await gateway.topic('a').send({ key: 'k', value, headers: { h: ['x', Uint8Array.of(255)] } })
  await expect(gateway.topic('a').read({ partition: 0 })).rejects.toThrow('exactIntegers: true')
  const plain = await gateway.topic('a', { exactIntegers: false }).read({ partition: 0 })
  expect(plain.records[0]!.value).toEqual({ ...value, big: -(2 ** 63) })
  const { records, next } = await gateway.topic('a', { exactIntegers: true }).read({ partition: 0 })
  expect([records, next]).toMatchObject([[{ key: 'k', value, headers: { h: ['x', { base64: '/w==' }] } }], 1])
  const bytes = gateway.topic<string, Uint8Array>('b', { valueFormat: 'binary' })
  await bytes.send({ value: Buffer.of(0, 255) })
  expect((await bytes.events({ from: 'earliest' }).next()).value).toMatchObject({ value: Uint8Array.of(0, 255) })
  await expect(gateway.topic('c').events().next()).rejects.toMatchObject({ status: 404, code: 40_401 })
})

it('repeats a send whose response is lost only with an idempotency key', async () => {
  await using cluster = await startKafka({ gateway: true, topics: ['a'] })
  let calls = 0
  const lossy: typeof fetch = async (...all) => {
    const response = await fetch(...all)
    if (++calls <= 2) throw new TypeError('lost')
    return response
  }
  const topic = new Gateway({ url: cluster.gatewayUrl, fetch: lossy }).topic('a')
  await expect(topic.send({ value: 1 })).rejects.toMatchObject({ code: 0, retriable: true })
  expect(await topic.send({ value: 2 }, { idempotencyKey: 'k' })).toEqual({ partition: 0, offset: 1 })
  expect((await topic.read({ partition: 0 })).next).toBe(2)
})

it('writes a conflicting key only without the conflict check', async () => {
  await using cluster = await startKafka({ gateway: true, topics: ['a'] })
  const gateway = new Gateway({ url: cluster.gatewayUrl })
  await gateway.topic<Uint8Array>('a', { keyFormat: 'binary' }).send({ key: Uint8Array.of(0, 0, 0, 7), value: 1 })
  const tombstone = { key: '7', value: null }
  await expect(gateway.topic('a').send(tombstone)).rejects.toMatchObject({ status: 422, retriable: false })
  expect(await gateway.topic('a').send(tombstone, { checkConflicts: false })).toEqual({ partition: 0, offset: 1 })
})

it('keeps a table up to date, and gets a new token when one expires', async () => {
  await using cluster = await startKafka({ gateway: true, topics: ['a'] })
  const server = new Gateway({ url: cluster.gatewayUrl })
  const token = async (): Promise<string> =>
    (await server.createToken({ read: ['a'], keys: ['x', 'y'], ttlSeconds: 2 })).token
  const put = (key: string, value: number | null): Promise<unknown> => server.topic('a').send({ key, value })
  await Promise.all([put('x', 1), put('z', 2)])
  const [stop, seen, retries] = [new AbortController(), [] as object[], [] as GatewayError[]]
  const following = new Gateway({ url: cluster.gatewayUrl, token })
    .topic('a')
    .table((table) => seen.push(Object.fromEntries(table)), {
      signal: stop.signal,
      onRetry: (one) => retries.push(one),
    })
  await expect.poll(() => retries[0]?.message, { timeout: 20_000 }).toContain('expired')
  await put('y', 3)
  await put('x', null)
  await expect.poll(() => seen, { timeout: 20_000 }).toEqual([{ x: 1 }, { x: 1, y: 3 }, { y: 3 }])
  stop.abort()
  await following
})

it('receives from a share group', async () => {
  await using cluster = await startKafka({ gateway: true, topics: ['a'] })
  const jobs = new Gateway({ url: cluster.gatewayUrl }).topic<string, number>('a')
  // A new group begins at the end.
  await expect
    .poll(
      async () => {
        await jobs.sendBatch([{ value: 1 }, { value: 2 }])
        const delivery = await jobs.receive('g', { maxRecords: 100, waitMs: 500 })
        await delivery.acknowledge(({ value }) => (value === 2 ? 'release' : 'accept'))
        return delivery.records.length
      },
      { timeout: 20_000 },
    )
    .toBeGreaterThan(1)
  expect((await jobs.receive('g')).records[0]).toMatchObject({ value: 2, deliveryCount: 2 })
})

it('keeps a table entry for each window of a key', async () => {
  await using cluster = await startKafka({ gateway: true, topics: ['a'] })
  const gateway = new Gateway({ url: cluster.gatewayUrl })
  const inWindow = (start: number): Uint8Array => Uint8Array.of(0x78, 0, 0, 0, 0, 0, 0, 0, start)
  await gateway.topic<Uint8Array>('a', { keyFormat: 'binary' }).sendBatch([
    { key: inWindow(1), value: 10 },
    { key: inWindow(2), value: 20 },
    { key: inWindow(1), value: null },
  ])
  const stop = new AbortController()
  const entries: unknown[] = []
  const onChange = (table: Iterable<unknown>): void => {
    entries.push(...table)
    stop.abort()
  }
  await gateway.topic('a', { keyWindow: 'time' }).table(onChange, { signal: stop.signal })
  expect(entries).toEqual([['{"key":"x","window":{"start":2,"end":null}}', 20]])
})
