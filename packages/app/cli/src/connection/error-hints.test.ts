import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { createServer } from 'node:tls'
import { startKafka } from '@ottla/testing'
import { afterAll, expect, it } from 'vitest'
import { run, runWith } from '../commands.test-support.ts'

const server = await startKafka({ topics: ['orders'], registry: true })
const SASL = '-X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=PLAIN -X sasl.username=a -X sasl.password=b'

afterAll(() => server.stop())

it.each([
  ['acl add read --user a --topic orders', 1, 'authorizer.class.name'],
  ['acl ls', 1, 'authorizer.class.name'],
  ['topic ls -X security.protocol=SSL', 7, 'security.protocol matches'],
  [`topic ls ${SASL}`, 1, 'Connect without SASL'],
  ['consume orders -e -p 9', 3, 'has no partition 9: its partitions are 0 to 0'],
  ['consume orders -e -p x', 2, 'Partitions are numbered'],
  ['produce orders -p x', 2, 'Partitions are numbered'],
  ['topic trim orders --before end -y --partition=', 2, 'Partitions are numbered'],
  ['produce orders --raw --message Order', 2, '--message requires'],
  ['produce new --raw -c retention=1', 2, 'Did you mean retention.ms'],
])('explains `ottla %s`', async (command, code, hint) => {
  const ran = await runWith('a\n', ...command.split(' '), '-b', server.bootstrapServers)
  expect(ran.err).toContain(hint)
  expect(ran.code).toBe(code)
})

it('names the cleanup policy that forbids trimming a topic', async () => {
  const cluster = ['-b', server.bootstrapServers]
  await runWith('a\n', 'produce', 'latest', '-k', 'key', '--raw', '-c', 'cleanup.policy=compact', ...cluster)
  const ran = await run('topic', 'trim', 'latest', '--before', 'end', '-y', ...cluster)
  expect([ran.code, ran.err]).toEqual([1, expect.stringContaining('cleanup.policy must include delete')])
})

it('suggests --config for a SASL port', async () => {
  const config = { listeners: 'SASL_PLAINTEXT://127.0.0.1:0', 'sasl.enabled.mechanisms': 'SCRAM-SHA-256' }
  await using secured = await startKafka({ config })
  expect((await run('topic', 'ls', '-b', secured.bootstrapServers)).err).toContain('--config FILE')
  const tool = await run('kafka', 'topics', '--list', '--bootstrap-server', secured.bootstrapServers)
  expect(tool.err).toContain('--command-config FILE')
})

it('suggests --config for a TLS port', async () => {
  await using tls = createServer().listen(0, '127.0.0.1')
  await once(tls, 'listening')
  const { port } = tls.address() as AddressInfo
  expect((await run('topic', 'ls', '-b', `127.0.0.1:${port}`)).err).toContain('--config FILE')
})

it('explains the response of an HTTP port', async () => {
  expect((await run('topic', 'ls', '-b', new URL(server.registryUrl).host)).err).toMatch(/uses HTTP.*security.protocol/)
})
