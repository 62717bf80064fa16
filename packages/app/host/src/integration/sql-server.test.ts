import { once } from 'node:events'
import { type ClientHttp2Stream, connect } from 'node:http2'
import { CertificateAuthority, output, run } from '@ottla/cli/test-support'
import { startSql } from '@ottla/host'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished, vi } from 'vitest'

it.each(['http', 'https'])(
  'has HTTP/2 with %s, behind the same guard, and ends the query of a reset stream',
  async (scheme) => {
    const cluster = await startKafka({ topics: ['a'] })
    onTestFinished(() => cluster.stop())
    const authority = new CertificateAuthority('test', new Date())
    const { certificate: cert, key } = authority.issueNode('node', ['127.0.0.1'])
    const server = await startSql({
      host: '127.0.0.1',
      port: 0,
      cluster: { brokers: cluster.brokers, logger: 'error' },
      limits: { queries: 1 },
      ...(scheme === 'https' && { tls: { cert, key } }),
    })
    onTestFinished(() => server.close())
    const session = connect(server.url, { ca: authority.identity.certificate })
    onTestFinished(() => session.destroy())
    const streams: ClientHttp2Stream[] = []
    const status = async (headers = {}): Promise<unknown> => {
      const stream = session.request({ ':method': 'POST', ':path': '/query-stream', ...headers })
      streams.push(stream.end('{"sql":"select * from a emit changes"}'))
      return ((await once(stream, 'response')) as [Record<string, unknown>])[0][':status']
    }
    expect([await status(), await status()]).toEqual([200, 429])
    expect([await status({ ':authority': 'evil.example' }), await status({ origin: 'https://evil.example' })]).toEqual([
      403, 403,
    ])
    streams[0]!.destroy()
    await vi.waitFor(async () => expect(await status()).toBe(200), { timeout: 20_000 })
  },
)

it('gets the login of `ottla sql`, and refuses other machines without one', async () => {
  const cluster = await startKafka({
    config: {
      listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
      'sasl.enabled.mechanisms': 'PLAIN',
      'listener.name.sasl_plaintext.plain.sasl.jaas.config':
        'org.apache.kafka.common.security.plain.PlainLoginModule required user_ann="secret";',
    },
  })
  onTestFinished(() => cluster.stop())
  const sasl = { mechanism: 'plain', username: 'ann', password: 'secret' } as const
  const server = await startSql({ host: '127.0.0.1', port: 0, cluster: { brokers: cluster.brokers, sasl } })
  onTestFinished(() => server.close())
  const login = [
    'security.protocol=SASL_PLAINTEXT',
    'sasl.mechanism=PLAIN',
    'sasl.username=ann',
    'sasl.password=secret',
  ]
  const properties = [...login, `console.sql.url=${server.url}`].flatMap((one) => ['-X', one])
  const args = ['sql', '-b', cluster.bootstrapServers, ...properties]
  await output(...args, "create stream a (n int) with (kafka_topic = 'a', partitions = 1, value_format = 'json')")
  expect(await output(...args, 'show streams')).toContain('"name":"A"')
  const open = await run('sql', 'server', '-b', cluster.bootstrapServers, '--host', '0.0.0.0')
  expect(open.err).toContain('listens only on loopback')
  expect((await run('sql', '-b', cluster.bootstrapServers, 'server')).err).toContain('options must follow `server`')
})
