import { readFileSync } from 'node:fs'
import { get, type IncomingMessage } from 'node:http'
import { get as getSecurely } from 'node:https'
import { text } from 'node:stream/consumers'
import { bearer, SECURED_WITH_OAUTH } from '@ottla/host/test-support'
import { expect, it } from 'vitest'
import { ask, basic, listen, SECURED, setUp } from '../gateways.test-support.ts'

it('refuses other websites unless they are allowed, and other names of the host', async () => {
  const { url } = await (await setUp({ topics: ['a'] })).another({ allowedOrigins: ['https://shop.example'] })
  for (const method of ['GET', 'OPTIONS', 'POST']) {
    const refused = await fetch(`${url}/topics/a/events`, { method, headers: { origin: 'https://evil.example' } })
    expect([refused.status, refused.headers.get('access-control-allow-origin')]).toEqual([403, null])
    expect(await refused.text()).toContain('--allow-origin')
  }
  const origin = 'https://shop.example'
  for (const [request, status] of [
    ['OPTIONS /topics/a/records', 204],
    ['GET /topics/a/events', 200],
    ['GET /topics/b', 404],
  ] as const) {
    const [method, path] = request.split(' ') as [string, string]
    const response = await fetch(url + path, { method, headers: { origin } })
    expect([response.status, response.headers.get('access-control-allow-origin')]).toEqual([status, origin])
    if (status === 200) expect(response.headers.get('x-accel-buffering')).toBe('no')
    await response.body?.cancel()
  }
  const rebound = await new Promise<IncomingMessage>((done) =>
    get(`${url}/topics`, { headers: { host: 'evil.example' } }, done),
  )
  expect(rebound.resume().statusCode).toBe(403)
})

it('refuses links, frames and images of other websites, which have no origin', async () => {
  const { url } = await setUp({ topics: ['a'] })
  const statusOf = async (path: string, site: string, mode: string): Promise<number | undefined> => {
    const headers = { 'sec-fetch-site': site, 'sec-fetch-mode': mode }
    return (await new Promise<IncomingMessage>((done) => get(url + path, { headers }, done))).resume().statusCode
  }
  expect(await statusOf('/topics', 'cross-site', 'navigate')).toBe(403)
  expect(await statusOf('/topics', 'same-site', 'no-cors')).toBe(403)
  expect(await statusOf('/topics', 'none', 'navigate')).toBe(200)
  expect(await statusOf('/openapi.json', 'cross-site', 'navigate')).toBe(200)
})

it('serves HTTPS', async () => {
  const pem = (name: string): Buffer =>
    readFileSync(new URL(`../../../../cluster/server/testdata/tls/${name}.pem`, import.meta.url))
  const { url: plain, another } = await setUp({ topics: ['a'], config: SECURED })
  const { url } = await another({ tls: { cert: pem('node'), key: pem('node') } })
  await ask(`POST ${plain}/topics/a/records`, { records: [{ value: 'one' }] }, basic('admin'))
  const open = (path: string): Promise<IncomingMessage> =>
    new Promise((done, fail) =>
      getSecurely(url + path, { ca: pem('ca'), headers: basic('admin') }, done).on('error', fail),
    )
  expect(await text(await open('/topics'))).toBe('["a"]')
  let events = ''
  for await (const chunk of await open('/topics/a/events?from=earliest')) {
    if ((events += String(chunk)).includes('data:')) break
  }
  expect(events).toContain('"value":"one"')
})

it('exposes metrics', async () => {
  const { url } = await setUp({ topics: ['a'] })
  const stream = await listen(`${url}/topics/a/events`)
  await ask(`POST ${url}/topics/a/records`, { records: [{ value: 1 }, { value: 2 }] })
  await ask(`GET ${url}/topics/b`)
  await stream.take(2)
  expect((await ask(`GET ${url}/metrics`)).text.match(/^ottla.*/gm)?.sort()).toEqual([
    'ottla_gateway_gateway_listeners 1',
    'ottla_gateway_gateway_recordsstreamed_total 2',
    'ottla_gateway_gateway_recordswritten_total 2',
    'ottla_gateway_gateway_responses_total{status="200"} 2',
    'ottla_gateway_gateway_responses_total{status="404"} 1',
  ])
})

it('refuses to start with insecure settings', async () => {
  const { cluster, another } = await setUp()
  await expect(another({ host: '0.0.0.0' })).rejects.toThrow('only on loopback')
  await expect(another({ cluster: { brokers: cluster.brokers, tls: { cert: 'x' } } })).rejects.toThrow('certificate')
  await expect(another({ secret: 'short' })).rejects.toThrow('32 characters')
  for (const origin of ['*', 'null', 'https://shop.example/']) {
    await expect(another({ allowedOrigins: [origin] })).rejects.toThrow('invalid origin')
  }
})

it('acts with the credentials of the caller, and never with its own', async () => {
  const { url } = await setUp({ topics: ['a'], config: SECURED })
  const post = async (headers: Record<string, string>): Promise<number> =>
    (await ask(`POST ${url}/topics/a/records`, { records: [{ value: 1 }] }, headers)).status
  const all = [
    {},
    basic('bob'),
    basic('admin', 'x'),
    { authorization: 'Bearer x' },
    { authorization: 'x' },
    basic('admin'),
  ]
  expect(await Promise.all(all.map(post))).toEqual([401, 403, 401, 401, 401, 200])
})

it('takes a bearer token for OAUTHBEARER', async () => {
  const { url } = await setUp({ topics: ['a'], config: SECURED_WITH_OAUTH })
  const topicsOf = async (subject: string, expiresAtSeconds?: number): Promise<unknown> =>
    (await ask(`GET ${url}/topics`, undefined, bearer(subject, expiresAtSeconds))).json
  expect([await topicsOf('admin'), await topicsOf('bob'), await topicsOf('admin', 2)]).toMatchObject([
    ['a'],
    [],
    { error_code: 40_101 },
  ])
})

it('names what is wrong with a request', async () => {
  const { url } = await setUp({ topics: ['a'] })
  const cases: [string, unknown, number, string][] = [
    ['POST /topics/a/records', '{', 400, 'not valid JSON'],
    ['POST /topics/a/records', [], 422, '`records` is required'],
    ['POST /topics/a/records', { records: [{ value: 1, keys: 1 }] }, 422, '`records.0.keys` is not allowed'],
    ['POST /topics/a/records', { records: [{}] }, 422, '`records.0.value` is required'],
    ['POST /topics/a/records', { records: [{ value: 1, partition: 1 }] }, 40_402, 'no partition 1'],
    [
      'POST /topics/a/records',
      `{"records":[{"value":${'['.repeat(1e5)}null${']'.repeat(1e5)}}]}`,
      42_203,
      'cannot be serialized as JSON',
    ],
    ['POST /topics/a/records', `[${'1,'.repeat(3e5)}1]`, 413, 'JSON values'],
    ['POST /topics/a/records', JSON.stringify('x'.repeat(9e6)), 413, 'exceeds 8388608 bytes'],
    ['POST /topics/a/records', { records: [{ key: '\uD800', value: 1 }] }, 42_203, 'surrogate'],
    ['POST /topics/a', { records: [{ value: 'a b' }] }, 400, 'must be base64'],
    ['POST /consumers/g', { format: 'xml' }, 42_204, '`format`'],
    ['GET /topics/a/events?form=earliest', undefined, 400, 'Unknown parameter "form"'],
    ['GET /topics/a/events?from=5', undefined, 400, '`from`'],
    ['GET /topics/b/events', undefined, 40_401, 'does not exist'],
    ['GET /topics/a%22/events', undefined, 40_401, 'A topic name must'],
    ['GET /topics/a/partitions/0/records?offset=1', undefined, 416, 'is past the end'],
    ['PUT /topics/a', {}, 405, 'Not Allowed'],
  ]
  for (const [request, body, code, message] of cases) {
    const { json } = await ask(request.replace(' ', ` ${url}`), body)
    expect(json, request).toEqual({ error_code: code, message: expect.stringContaining(message) as string })
  }
})

it('serves its OpenAPI document', async () => {
  const { paths } = (await ask(`GET ${(await setUp()).url}/openapi.json`)).json as unknown as {
    paths: Record<string, object>
  }
  expect(Object.keys(paths)).toContain('/topics/{topic}/events')
  const maxRecords = { type: 'integer', minimum: 1, maximum: 500 }
  const schema = { required: ['topic'], properties: { maxRecords } }
  expect(paths['/share-groups/{group}/receive']).toMatchObject({
    post: { requestBody: { content: { 'application/json': { schema } } } },
  })
})

it('says at its root where the calls are listed', async () => {
  const { url } = await (await setUp({})).another({})
  expect(await (await fetch(url)).text()).toContain('/openapi.json')
})
