import { once } from 'node:events'
import { get } from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import { connect } from 'node:net'
import { MetricRegistry } from '@ottla/base'
import { expect, it, onTestFinished } from 'vitest'
import { startHttp } from './server.ts'

it.each([
  ['/metrics', 'rebind.example.org:8080', 403],
  ['/metrics', '127.0.0.1.example.org', 403],
  ['/metrics', 'localhost.example.org.', 403],
  ['/metrics', 'localhost:8080', 200],
  ['/metrics', '10.1.2.3:8080', 200],
  ['/metrics', '[::1]:8080', 200],
  ['/metrics', 'kafka-0:8080', 200],
  ['/metrics', 'host.docker.internal:8080', 200],
  ['/metrics', 'kafka-0.kafka.default.svc.cluster.local:8080', 200],
  ['/healthz', 'rebind.example.org', 200],
  ['/readyz', 'rebind.example.org', 200],
])('S57: a port for this machine answers %s for the host %s with %i', async (path, host, status) => {
  const http = await startHttp({ host: '127.0.0.1', port: 0, metrics: new MetricRegistry(), notReady: () => null })
  onTestFinished(() => http.close())
  const answered = await new Promise((resolve, reject) => {
    get({ ...http.address, path, headers: { host } }, (response) => resolve(response.resume().statusCode)).on(
      'error',
      reject,
    )
  })
  expect(answered).toBe(status)
})

it('a failed health probe reports the reason', async () => {
  const probes = { notHealthy: () => 'the disk hangs', notReady: () => 'fenced' }
  const http = await startHttp({ host: '127.0.0.1', port: 0, metrics: new MetricRegistry(), ...probes })
  onTestFinished(() => http.close())
  const responses = ['healthz', 'readyz'].map(async (path) => {
    const response = await fetch(`http://127.0.0.1:${http.address.port}/${path}`)
    return `${response.status} ${await response.text()}`
  })
  expect(await Promise.all(responses)).toEqual(['503 the disk hangs\n', '503 fenced\n'])
})

it('idle connections evict only each other, and never block a probe', async () => {
  const { promise: mayRespond, resolve: respond } = Promise.withResolvers<null>()
  const { promise: isAsked, resolve: asked } = Promise.withResolvers<void>()
  const checkReader = (): Promise<null> => {
    asked()
    return mayRespond
  }
  const metrics = new MetricRegistry()
  const http = await startHttp({ host: '127.0.0.1', port: 0, metrics, notReady: () => null, checkReader })
  onTestFinished(() => http.close())
  const url = `http://127.0.0.1:${http.address.port}`
  const slow = fetch(`${url}/metrics`)
  await isAsked
  const silent = Array.from({ length: 250 }, () =>
    connect(http.address)
      .on('error', () => {})
      .resume(),
  )
  await Promise.all(silent.map((socket) => once(socket, 'connect')))
  expect((await fetch(`${url}/healthz`)).status).toBe(200)
  respond(null)
  expect((await slow).status).toBe(200)
  await expect.poll(() => silent.filter(({ closed }) => closed).length, { timeout: 5000 }).toBeGreaterThan(50)
})

it.each([
  [false, 403],
  [true, 200],
])('S57: a port for this machine with a login checks the host (behind a proxy: %s)', async (isBehindProxy, status) => {
  const options = { isBehindProxy, notReady: () => null, checkReader: () => Promise.resolve(null) }
  const http = await startHttp({ host: '127.0.0.1', port: 0, metrics: new MetricRegistry(), ...options })
  onTestFinished(() => http.close())
  const sent = get({ ...http.address, path: '/metrics', headers: { host: 'evil.example' } })
  expect(await once(sent, 'response')).toMatchObject([{ statusCode: status }])
})

it('HTTP/2 streams that nobody reads do not keep other clients out', async () => {
  const options = { metrics: new MetricRegistry(), notReady: () => null, hasHttp2: true }
  const http = await startHttp({ host: '127.0.0.1', port: 0, ...options })
  onTestFinished(() => http.close())
  const request = (count: number, initialWindowSize: number): Promise<unknown[]> => {
    const session = connectHttp2(`http://127.0.0.1:${http.address.port}`, { settings: { initialWindowSize } })
    session.on('error', () => {})
    const streams = Array.from({ length: count }, () => session.request({ ':path': '/healthz' }).on('error', () => {}))
    return Promise.all(streams.map((stream) => once(stream, 'response')))
  }
  for (let n = 0; n < 10; n++) await request(100, 0)
  expect(await request(1, 65_535)).toMatchObject([{ 0: { ':status': 200 } }])
})
