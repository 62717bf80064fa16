// What the registry, Connect, Streams and backups store.
import { appendFileSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { stopChild } from '../../harness/process.ts'
import { type Check, Project, WAIT } from '../project.ts'

const lines = (values: readonly unknown[]): string => values.map((value) => `${JSON.stringify(value)}\n`).join('')

const parseLines = (text: string): unknown[] =>
  text
    .trim()
    .split('\n')
    .map((line): unknown => JSON.parse(line))

const person = (id: string, n: number) => ({ id, email: `${id}${n}@example.com`, phone: `555-010${n}` })
const STORED_PEOPLE = [person('ada', 1), person('bob', 2)]

function encryptionRule(type: string, tag: string, params: object = {}): object {
  const kek = { 'encrypt.kek.name': 'main', 'encrypt.kms.type': 'local-kms', 'encrypt.kms.key.id': 'test' }
  return { name: tag, kind: 'TRANSFORM', mode: 'WRITEREAD', type, tags: [tag], params: { ...kek, ...params } }
}

export const contracts: Check = {
  name: 'schemas, encrypted fields and person keys',
  store: async (project) => {
    const tagged = (name: string, tag: string) => ({ name, type: ['null', 'string'], 'confluent:tags': [tag] })
    const fields = [{ name: 'id', type: 'string' }, tagged('email', 'PII'), tagged('phone', 'SECRET')]
    const domainRules = [
      encryptionRule('ENCRYPT_PERSON', 'PII', { 'encrypt.person.field': 'id' }),
      encryptionRule('ENCRYPT', 'SECRET'),
    ]
    project.write('person.avsc', JSON.stringify({ type: 'record', name: 'Person', fields }))
    project.write('rules.json', JSON.stringify({ domainRules }))
    await project.kafka.admin().topics.create({ name: 'people', partitions: 1 })
    await project.ottla('schema', 'register', 'people-value', 'person.avsc', '--rules', 'rules.json')
    await project.pipe(lines(STORED_PEOPLE), 'produce', 'people')
  },
  verify: async (project) => {
    await project.pipe(lines([person('ada', 3)]), 'produce', 'people')
    expect((await project.values('people')).join()).not.toMatch(/example\.com|555-/)
    expect(parseLines(await project.ottla('consume', 'people', '-e'))).toEqual([...STORED_PEOPLE, person('ada', 3)])
  },
}

export const connectors: Check = {
  name: 'connectors with their offsets',
  store: async (project) => {
    project.write('input.log', 'one\ntwo\n')
    await project.kafka.admin().topics.create({ name: 'lines', partitions: 1 })
    const converter = 'value.converter=org.apache.kafka.connect.storage.StringConverter'
    const create = (name: string, ...settings: string[]) =>
      project.ottla('connect', 'create', name, converter, ...settings)
    await create('source', 'connector.class=FileStreamSource', 'file=input.log', 'topic=lines')
    await create('sink', 'connector.class=FileStreamSink', 'file=output.log', 'topics=lines')
    // Both deliver at least once, so only what they have committed is never repeated.
    const offsetsOf = async (name: string): Promise<string> =>
      await (await fetch(`${project.addresses.connect}/connectors/${name}/offsets`)).text()
    await expect.poll(() => offsetsOf('source'), WAIT).toContain('"position":8')
    await expect.poll(() => offsetsOf('sink'), WAIT).toContain('"kafka_offset":2')
  },
  verify: async (project) => {
    appendFileSync(join(project.dir, 'input.log'), 'three\n')
    await expect.poll(() => project.read('output.log'), WAIT).toBe('one\ntwo\nthree\n')
  },
}

const WORD_COUNTER = `
import { json, Kafka, string, topic } from 'ottla/client'
import { KafkaStreams, StreamsBuilder } from 'ottla/streams'

const kafka = new Kafka({ brokers: [process.env.OTTLA_BROKERS] })
const builder = new StreamsBuilder()
builder
  .stream(topic('words', { key: string(), value: string() }))
  .groupBy((_key, word) => word, { name: 'word' })
  .count({ store: 'counts' })
  .toStream()
  .to(topic('word-counts', { key: string(), value: json() }))
const stateDir = process.env.PROJECT_DIR + '/streams-state'
const streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'word-counter', stateDir })
process.once('SIGTERM', () => streams.close())
await streams.run()
await kafka.close()
`

async function countWords(project: Project, words: string, expected: Record<string, string>): Promise<void> {
  await project.pipe(words, 'produce', 'words')
  const application = project.startProgram(WORD_COUNTER)
  const counts = async () => {
    if (application.ended()) throw new Error(application.output())
    return Object.fromEntries((await project.records('word-counts')).map(({ key, value }) => [key!, value]))
  }
  await expect.poll(counts, WAIT).toEqual(expected)
  expect(await stopChild(application)).toBe(0)
}

export const streams: Check = {
  name: 'the state directory and the changelogs of a Streams application',
  store: async (project) => {
    await project.kafka.admin().topics.create(['words', 'word-counts'].map((name) => ({ name, partitions: 2 })))
    await countWords(project, 'to\nbe\nor\nnot\nto\nbe\n', { to: '2', be: '2', or: '1', not: '1' })
  },
  verify: (project) => countWords(project, 'be\nquick\n', { to: '2', be: '3', or: '1', not: '1', quick: '1' }),
}

/** Without the state of the services, which would otherwise start their work in the restored cluster. */
const backUp = (project: Project): Promise<string> =>
  project.ottla('backup', 'create', 'backup', '--exclude', 'connect-.*|_sql-commands|sql-.*|word.*')

export const backups: Check = {
  name: 'a backup with encryption keys',
  store: async (project) => {
    await project.kafka
      .admin()
      .topics.create({ name: 'archive', partitions: 1, configs: { 'cleanup.policy': 'compact' } })
    await project.pipe('a:1\n', 'produce', 'archive', '-K', ':')
    await expect.poll(() => project.values('people'), WAIT).toHaveLength(STORED_PEOPLE.length)
    await backUp(project)
  },
  verify: async (project) => {
    await project.ottla('backup', 'verify', 'backup')
    await project.pipe('b:2\n', 'produce', 'archive', '-K', ':')
    await backUp(project)
    const dir = join(project.dir, 'restored')
    mkdirSync(dir)
    await using restored = await Project.start(dir, project.build, { nowMs: project.now() })
    // A backup has only the names of users, and a restore fails while one is missing.
    await restored.kafka.admin().users.setPassword('ada', { password: 'another long password' })
    await restored.ottla('backup', 'restore', join(project.dir, 'backup'))
    expect(await restored.values('archive')).toEqual(['1', '2'])
    const people = async (): Promise<unknown[]> => parseLines(await restored.ottla('consume', 'people', '-e'))
    await expect.poll(people, WAIT).toEqual(expect.arrayContaining(STORED_PEOPLE))
  },
}
