/** Users' text stays the same text, from the files that commands read to the output that they print. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { afterAll, expect, it, onTestFinished } from 'vitest'
import { output, run, runWith } from '../commands.test-support.ts'
import { readProperties } from '../node/config-file.ts'

const server = await startKafka({ registry: true })
const dir = mkdtempSync(join(tmpdir(), 'ottla-text-'))
const brokers = ['-b', server.bootstrapServers]
const registry = `--registry=${server.registryUrl}`

afterAll(async () => {
  await server.stop()
  rmSync(dir, { recursive: true })
})

function save(name: string, content: string, encoding: BufferEncoding = 'utf8'): string {
  writeFileSync(join(dir, name), content, encoding)
  return join(dir, name)
}

it('removes the byte order mark of standard input and of a schema', async () => {
  await runWith('\uFEFFa:1\n', 'produce', 'marked', '-K', ':', ...brokers)
  expect(await output('consume', 'marked', '-e', '-f', '%k{hex}', ...brokers)).toBe('61')
  const schema = save('a.avsc', '\uFEFF"string"')
  expect(await output('schema', 'register', 'other-value', schema, registry)).toContain('has version 1')
})

it('refuses a SQL script in Windows-1252, unless its encoding is stated', async () => {
  await runWith('{"city":"Köln"}', 'produce', 'cities', ...brokers)
  const script = save('a.sql', "select city from cities\nwhere city = 'Köln'", 'latin1')
  const args = ['sql', '-e', '-f', script, registry, ...brokers]
  expect((await run(...args)).err).toMatch(/line 2: .*--encoding windows-1252/)
  expect(await output(...args, '--encoding', 'windows-1252')).toBe('{"city":"Köln"}\n')
})

it('reads properties as ISO 8859-1', async () => {
  const file = save('a.properties', 'a=Köln\nb=\\u20ac', 'latin1')
  expect(Object.fromEntries(await readProperties(file))).toEqual({ a: 'Köln', b: '€' })
})

it('keeps the digits of a number in a connector config', async () => {
  const file = save('a.json', '\uFEFF{"timestamp.initial":1541815603606036481}')
  expect(await output('connect', 'create', 'a', '--file', file, '--dry-run')).toContain('1541815603606036481')
})

it('escapes the control characters of records for a terminal, but not for a pipe', async () => {
  const value = 'a\u001b[2J\u009b2J\n'
  await runWith(value, 'produce', 'controls', ...brokers)
  expect(await output('consume', 'controls', '-e', ...brokers)).toBe(value)
  const { isTTY } = process.stdout
  onTestFinished(() => void (process.stdout.isTTY = isTTY))
  process.stdout.isTTY = true
  expect(await output('consume', 'controls', '-e', ...brokers)).toBe('a\\u001b[2J\\u009b2J\n')
})

it('prints a group id as text, in a description and in CSV', async () => {
  const groupId = '=1\n\u009b2J'
  await using kafka = new Kafka({ brokers: server.brokers })
  await kafka.admin().topics.create({ name: 'read', partitions: 1 })
  await kafka.admin().groups.commit(groupId, [{ topic: 'read', partition: 0, offset: 0 }])
  expect(await output('group', 'describe', groupId, ...brokers)).toMatch(/^=1\\n\\u009b2J {2}Empty/)
  expect(await output('group', 'ls', '-o', 'csv', ...brokers)).toContain(`"'${groupId}"`)
})

it('keeps the digits of a number in the schema of a project file', async () => {
  const file = save(
    'ottla.yaml',
    '\uFEFFschemas:\n  ids-value:\n    type: json\n    schema: { const: 1541815603606036481 }\n',
  )
  await output('apply', '-f', file, '--yes', registry, ...brokers)
  expect(await output('schema', 'get', 'ids-value', registry)).toContain('1541815603606036481')
})
