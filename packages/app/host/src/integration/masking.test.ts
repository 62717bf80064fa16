/** From a scan to masked fields in the console and in SQL, with users and ACLs. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { output, removeScratch, run, runWith, scratchDir } from '@ottla/cli/test-support'
import { Kafka, type KafkaOptions } from '@ottla/client'
import { startRegistry } from '@ottla/host'
import { ServiceLogin } from '@ottla/host/login'
import { freePort } from '@ottla/io-node/test-support'
import { MASKED, RegistryClient } from '@ottla/schema'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { ALICE, startBroker } from './users.test-support.ts'

const EMAIL = 'ada@secret.example'
const ADA = JSON.stringify({ id: 'a1', email: EMAIL, card: '4111111111111111' })
const SHOWN = JSON.stringify({ id: 'a1', email: MASKED, card: MASKED })
const NAMES = ['id', 'email', 'card']
const SCHEMAS = {
  avro: [
    'AVRO',
    JSON.stringify({ type: 'record', name: 'P', fields: NAMES.map((name) => ({ name, type: 'string' })) }),
  ],
  json: ['JSON', JSON.stringify({ properties: Object.fromEntries(NAMES.map((name) => [name, { type: 'string' }])) })],
  proto: ['PROTOBUF', 'syntax = "proto3"; message P { string id = 1; string email = 2; string card = 3; }'],
}
const TAGGED = Object.keys(SCHEMAS)
const WAIT = { timeout: 20_000 }

afterAll(() => {
  vi.unstubAllEnvs()
  removeScratch()
})

it('a scan proposes tags, and then only a user with the permission sees these fields', {
  timeout: 120_000,
}, async () => {
  // The registry must be named before the broker starts its console.
  const port = await freePort()
  vi.stubEnv('OTTLA_REGISTRY', `http://127.0.0.1:${port}`)
  const running = await startBroker()
  const broker = `127.0.0.1:${running.node.addresses.get('CLIENTS')!.port}`
  const options: KafkaOptions = {
    brokers: [broker],
    sasl: { mechanism: 'plain', username: 'admin', password: 'admin-secret' },
  }
  const kafka = new Kafka(options)
  onTestFinished(() => kafka.close())
  const { topics, acls } = kafka.admin()
  await topics.create([...TAGGED, 'plain', 'json.dlq'].map((name) => ({ name, partitions: 1 })))
  const login = await ServiceLogin.for(options, '_schemas')
  const registry = await startRegistry({ host: '127.0.0.1', port, connect: async () => new Kafka(options), login })
  onTestFinished(() => registry.close())
  await registry.open()
  const urlOf = (user: string): string => `http://${user}:${user}-secret@127.0.0.1:${port}`
  const as = (user: string): string[] => {
    const file = join(scratchDir(), `${user}.properties`)
    const jaas = `org.apache.kafka.common.security.plain.PlainLoginModule required username="${user}" password="${user}-secret";`
    writeFileSync(file, `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${jaas}\n`)
    return ['-b', broker, '--config', file, '--registry', urlOf(user)]
  }
  const [admin, alice] = [as('admin'), as('alice')]
  for (const [topic, [schemaType, schema]] of Object.entries(SCHEMAS)) {
    await new RegistryClient(urlOf('admin')).register(`${topic}-value`, schemaType!, schema!, true)
    expect(await runWith(ADA, 'produce', topic, ...admin)).toMatchObject({ code: 0 })
  }
  const producer = kafka.producer()
  await producer.send('plain', { value: ADA })
  await acls.create({ resource: 'topic', name: '*', principal: 'User:alice', operation: 'read' })

  const scan = await run('schema', 'scan', ...admin)
  expect(scan.out).toMatch(/avro-value +P\.email +e-mail address +100% of 1 +PII +proposed/)
  expect(scan.out).toMatch(/plain-value +\$\.card +card number +100% of 1 +PCI +no schema/)
  expect(scan.err).toContain('schema scan avro json proto --apply')
  expect(scan.out + scan.err).not.toMatch(/secret|4111/)
  expect((await output('schema', 'scan', '--apply', ...admin)).match(/applied/g)).toHaveLength(6)
  expect((await output('schema', 'scan', ...admin)).match(/tagged/g)).toHaveLength(6)

  const api = async (path: string, body?: object): Promise<string> => {
    const sent = body && { method: 'POST', body: JSON.stringify(body) }
    const headers = { ...ALICE, 'content-type': 'application/json' }
    return await (await fetch(`http://127.0.0.1:${running.http!.port}/api/topics/${path}`, { headers, ...sent })).text()
  }
  const exported = async (path: string): Promise<unknown[]> =>
    (await api(path))
      .split('\n')
      .flatMap((line) => (line === '' ? [] : [(JSON.parse(line) as { value: unknown }).value]))
  // All records were written before their tags.
  for (const topic of TAGGED) {
    await expect.poll(() => exported(`${topic}/export`), WAIT).toEqual([SHOWN])
    expect(await api(`${topic}/export?format=csv&columns=email`)).toContain(`,${MASKED},`)
    for (const filter of ['secret', "email like 'ada%'", `email = '${EMAIL}'`]) {
      expect(await exported(`${topic}/export?filter=${encodeURIComponent(filter)}`)).toEqual([])
    }
    expect(await api(`${topic}/records?filter=secret`)).toContain('"isMasked":true')
    expect(JSON.parse(await api(`${topic}/records/0/0`))).toMatchObject({
      value: { base64: btoa(SHOWN), decoded: { text: SHOWN }, isMasked: true },
    })
    const query = await run('sql', `select * from ${topic}`, '-e', ...alice)
    expect([query.out, query.err]).toEqual([`${SHOWN}\n`, expect.stringContaining('--unmask')])
  }
  expect(await exported('plain/export')).toEqual([ADA])
  expect(await output('sql', `select id from avro where email = '${EMAIL}'`, '-e', ...alice)).toBe('')
  expect((await run('sql', 'create stream copy as select * from avro', ...alice)).err).toContain('add --unmask')
  // A declaration shows no more, also if it reads the bytes in another format.
  for (const format of ['avro', 'kafka']) {
    const declared = `create stream s (email string) with (kafka_topic = 'avro', value_format = '${format}');`
    expect(await output('sql', `${declared} select * from s limit 1`, ...alice)).toBe('{"EMAIL":"<MASKED>"}\n')
    expect((await run('sql', `${declared} create stream c as select * from s`, ...alice)).err).toContain('add --unmask')
  }
  expect(await api('json/records', { value: SHOWN })).toContain('Unmask the original')

  // Records without a schema, with an unknown one, and with damaged data.
  const framed = (id: number, text: string): Buffer => Buffer.concat([Buffer.from([0, 0, 0, 0, id]), Buffer.from(text)])
  for (const value of [ADA, EMAIL, framed(99, ADA), framed(2, EMAIL)]) await producer.send('json', { value })
  expect(await exported('json/export?start=oldest')).toEqual([SHOWN, SHOWN, MASKED, MASKED, MASKED])
  for (const offset of [2, 3, 4]) {
    const whole = await api(`json/records/0/${offset}`)
    expect(JSON.parse(whole)).toMatchObject({ value: { base64: btoa(MASKED) } })
    expect(whole).not.toContain('ada@')
  }

  // Only one subject has this schema, so a copy gets its later tags.
  await producer.send('plain', { value: framed(2, ADA) })
  expect(await exported('plain/export?start=oldest')).toEqual([ADA, SHOWN])

  const headers = { '__dlq.errors.topic': 'json', '__dlq.errors.message': `cannot write to ${EMAIL}` }
  await producer.send('json.dlq', { value: ADA, headers })
  await producer.send('json.dlq', { value: framed(2, ADA), headers })
  expect(await exported('json.dlq/export')).toEqual([SHOWN, SHOWN])
  expect(await output('sql', 'select * from `json.dlq`', '-e', ...alice)).toBe(`${SHOWN}\n${SHOWN}\n`)
  const inHeader =
    "create stream s (id string, why bytes header('__dlq.errors.message')) with (kafka_topic = 'json.dlq', format = 'json');"
  for (const reason of [
    "select _headers['__dlq.errors.message'] as why from `json.dlq`",
    `${inHeader} select from_bytes(why, 'utf8') as \`why\` from s`,
  ]) {
    expect(await output('sql', `${reason} limit 1`, ...alice)).toBe(`{"why":"${MASKED}"}\n`)
  }
  expect(await api('json.dlq/export')).not.toContain('secret')
  expect(await api('json.dlq/failures')).toContain(`"reason":"${MASKED}"`)

  await topics.create({ name: 'crowded.dlq', partitions: 1 })
  await producer.send('crowded.dlq', { value: ADA, headers: { ...headers, padding: Array<string>(1000).fill('') } })
  expect(await exported('crowded.dlq/export')).toEqual([MASKED])

  const keyTags = { schemaType: 'JSON', schema: SCHEMAS.json[1], metadata: { tags: { '$.email': ['PII'] } } }
  await topics.create({ name: 'keyed', partitions: 1 })
  const { id } = await new RegistryClient(urlOf('admin')).request(
    'registered',
    'POST',
    '/subjects/keyed-key/versions',
    keyTags,
  )
  for (const key of [framed(id, ADA), ADA, EMAIL]) await producer.send('keyed', { key, value: '{}' })
  const keys = [await output('sql', 'select _key from keyed', '-e', ...alice)]
  for (const path of ['export', 'export?format=csv', 'records', 'records/0/0', 'records/0/2']) {
    keys.push(await api(`keyed/${path}`))
  }
  for (const shown of keys) {
    expect(shown).toMatch(new RegExp(`${MASKED}|${btoa(MASKED)}`))
    for (const plain of ['secret', btoa(EMAIL), framed(id, ADA).toString('base64')]) expect(shown).not.toContain(plain)
  }
  const asWindow =
    "create stream s (n int) with (kafka_topic = 'keyed', value_format = 'json', window_type = 'session');"
  expect(await run('sql', `${asWindow} select windowstart, windowend from s`, ...alice)).toMatchObject({
    out: '',
    err: expect.stringContaining('add --unmask') as unknown,
  })
  expect(await exported('keyed/export?filter=secret')).toEqual([])

  const end = new AbortController()
  onTestFinished(() => end.abort())
  const url = `http://127.0.0.1:${running.http!.port}/api/topics/proto/records?start=live`
  let live = ''
  for await (const part of (await fetch(url, { headers: ALICE, signal: end.signal })).body!) {
    if (live === '') await producer.send('proto', { value: ADA })
    live += Buffer.from(part as Uint8Array).toString()
    if (live.includes('a1')) break
  }
  expect(live).toContain(JSON.stringify(SHOWN))

  // READ for all topics is not enough.
  const unmask = (): Promise<unknown> => run('sql', 'select email from avro', '-e', '--unmask', ...alice)
  for (const path of ['avro/records', 'avro/export', 'avro/records/0/0', 'avro/failures']) {
    expect(await api(`${path}?unmask=1`)).toContain('acl add alter-configs --user alice --topic _unmask.avro')
  }
  expect(await unmask()).toMatchObject({ out: '', err: expect.stringContaining('_unmask.avro') as unknown })
  await output('acl', 'add', 'alter-configs', '--user', 'alice', '--topic', '_unmask.avro', ...admin.slice(0, 4))
  await expect.poll(() => exported('avro/export?unmask=1'), WAIT).toEqual([ADA])
  expect(await unmask()).toMatchObject({ out: `{"email":"${EMAIL}"}\n` })
  expect(await exported('avro/export')).toEqual([SHOWN])
  expect(await api('json/export?unmask=1')).toContain('_unmask.json')

  // The error of a decoder may quote the record.
  await producer.send('avro', { value: framed(1, EMAIL) })
  const damaged = await run('sql', 'select * from avro', '-e', ...alice)
  expect(damaged.err).toContain('the details require --unmask')

  // A redrive copies the bytes, and not the masks.
  for (const resource of ['topic', 'transactional-id'] as const) {
    await acls.create({ resource, name: '*', principal: 'User:alice', operation: 'all' })
  }
  await expect.poll(() => api('json.dlq/redrive', { toOriginal: 'json' }), WAIT).toContain('"isDone":true')
  expect((await exported('json/export?unmask=1&start=offset&at=5'))[0]).toBe(ADA)
})
