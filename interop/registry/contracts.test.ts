// Ottla and Confluent's clients for Python and Node execute the same rules, with the registry of `ottla dev`. Each
// reads what the others have written. The keys are in a real Vault, in moto's imitation of AWS KMS, or local.

import { join } from 'node:path'
import { RegistryClient } from '@ottla/schema'
import { avro, json, protobuf } from '@ottla/schema/serdes'
import { afterAll, describe, expect, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { condaFolder, pythonRuleModules } from '../harness/cache.ts'
import { killAllChildren, outsideStart, runCommand, startChild, until } from '../harness/process.ts'
import { freshDev } from '../harness/targets/ottla.ts'
import { type Format, nodeClient, ottlaClient, type Place, pythonClient } from './contract-clients.ts'

const [vaultPort, awsPort] = [await freePort(), await freePort()]
const [vault, aws] = [`http://127.0.0.1:${vaultPort}`, `http://127.0.0.1:${awsPort}`]
Object.assign(process.env, {
  LOCAL_SECRET: 'for tests',
  VAULT_ADDR: vault,
  VAULT_TOKEN: 'for-tests',
  AWS_ENDPOINT_URL: aws,
  AWS_ACCESS_KEY_ID: 'for-tests',
  AWS_SECRET_ACCESS_KEY: 'for-tests',
})

const target = await freshDev()
const banner = await until('the banner', 60_000, () => /^\{.*\}$/m.exec(target.output())?.[0])
const { kafka, registry } = JSON.parse(banner) as { kafka: string; registry: string }
const admin = new RegistryClient(registry)
const CLIENTS = [ottlaClient(registry), pythonClient(registry), nodeClient(registry)]
afterAll(async () => {
  await target.kill()
  killAllChildren()
})

const DAY_MS = 86_400_000
const ADA = { email: 'äda@secret.example', age: 36 }
const TAGS = { 'confluent:tags': ['PII'] }
const email = { name: 'email', type: 'string', ...TAGS }
const record = (...fields: object[]): Place['serde'] => avro(JSON.stringify({ type: 'record', name: 'Person', fields }))
const SERDES: Readonly<Record<Format, Place['serde']>> = {
  Avro: record(email, { name: 'age', type: 'int' }),
  Json: json<unknown>({
    title: 'Person',
    type: 'object',
    properties: { email: { type: 'string', ...TAGS }, age: { type: 'integer' } },
  }),
  Protobuf: protobuf(
    'syntax = "proto3"; package shop; import "confluent/meta.proto"; message Person { string email = 1 [(confluent.field_meta).tags = "PII"]; int32 age = 2; }',
  ) as Place['serde'],
}

let topics = 0
async function declare(
  format: Format,
  ruleSet: object,
  serde = SERDES[format],
  topic = `t${++topics}`,
): Promise<Place> {
  const { schemaType, text } = serde.definition
  await admin.call('PUT', `/config/${topic}-value`, { compatibility: 'NONE' })
  await admin.call('POST', `/subjects/${topic}-value/versions`, { schemaType, schema: text, ruleSet })
  return { format, topic, serde, aheadMs: 0 }
}

function encryption(params: object, type = 'ENCRYPT'): object {
  const key = { 'encrypt.kek.name': 'local', 'encrypt.kms.type': 'local-kms', 'encrypt.kms.key.id': 'id' }
  return { name: 'hide', kind: 'TRANSFORM', mode: 'WRITEREAD', type, tags: ['PII'], params: { ...key, ...params } }
}

const writersOf = (format: Format): typeof CLIENTS =>
  CLIENTS.filter(({ name }) => format !== 'Protobuf' || name !== 'Node')

async function allRead(place: Place, bytes: Buffer, expected: object, writer: string): Promise<void> {
  for (const { name, read } of CLIENTS) expect(await read(place, bytes), `${name} reads ${writer}`).toEqual(expected)
}

/** Each writer has its own subject, so it also makes the data key. */
async function exchange(format: Format, ruleSet: object): Promise<void> {
  for (const { name, write } of writersOf(format)) {
    const place = await declare(format, ruleSet)
    const bytes = await write(place, ADA)
    expect(bytes.includes('secret'), name).toBe(false)
    await allRead(place, bytes, ADA, name)
  }
}

describe.each(['Avro', 'Json', 'Protobuf'] as const)('%s', (format) => {
  test.each(['AES256_GCM', 'AES256_SIV'])('%s', (algorithm) =>
    exchange(format, { domainRules: [encryption({ 'encrypt.dek.algorithm': algorithm })] }),
  )

  test('a condition and a transform', async () => {
    const place = await declare(format, {
      domainRules: [
        { name: 'adult', kind: 'CONDITION', mode: 'WRITE', type: 'CEL', expr: 'message.age >= 18' },
        {
          name: 'mark',
          kind: 'TRANSFORM',
          mode: 'WRITE',
          type: 'CEL_FIELD',
          tags: ['PII'],
          expr: 'name == "email" ; value + "!"',
        },
      ],
    })
    for (const { name, write } of writersOf(format)) {
      await expect(write(place, { ...ADA, age: 3 }), name).rejects.toThrow(/adult|age >= 18/)
      await allRead(place, await write(place, ADA), { ...ADA, email: `${ADA.email}!` }, name)
    }
  })
})

test('SIV gives the same bytes in all clients', async () => {
  const place = await declare('Avro', { domainRules: [encryption({ 'encrypt.dek.algorithm': 'AES256_SIV' })] })
  const all = new Set<string>()
  for (const { write } of CLIENTS) all.add((await write(place, ADA)).toString('hex'))
  expect(all.size).toBe(1)
})

test('the whole value', () => exchange('Avro', { encodingRules: [{ ...encryption({}, 'ENCRYPT_PAYLOAD'), tags: [] }] }))

test.each(['AES256_GCM', 'AES256_SIV'])(
  'each client rotates a key for %s, and all read all versions',
  async (algorithm) => {
    const params = { 'encrypt.dek.algorithm': algorithm, 'encrypt.dek.expiry.days': '1' }
    const place = await declare('Avro', { domainRules: [encryption(params)] })
    const written: [string, Buffer][] = [['the first', await CLIENTS[0]!.write(place, ADA)]]
    for (const { name, write } of CLIENTS) written.push([name, await write({ ...place, aheadMs: 2 * DAY_MS }, ADA)])
    const versions = `/dek-registry/v1/keks/local/deks/${place.topic}-value/versions?algorithm=${algorithm}`
    expect(await admin.call('GET', versions)).toEqual([1, 2, 3, 4])
    for (const [name, bytes] of written) await allRead(place, bytes, ADA, name)
  },
)

test('a migration of an encrypted record', async () => {
  const domainRules = [encryption({})]
  const old = await declare('Avro', { domainRules })
  const bytes = await CLIENTS[0]!.write(old, ADA)
  const expr = '{"email": email, "months": age * 12}'
  const migrationRules = [{ name: 'up', kind: 'TRANSFORM', mode: 'UPGRADE', type: 'JSONATA', expr }]
  const serde = record(email, { name: 'months', type: 'int' })
  const place = await declare('Avro', { domainRules, migrationRules }, serde, old.topic)
  await allRead(place, bytes, { email: ADA.email, months: 432 }, 'version 1')
})

test.each([
  ['message.age / 5 == 7 && size(message.email) == 18', true],
  ['message.email.matches("^.da@") && !"a@".isEmail() && "a@b.example".isEmail()', true],
  ['has(message.other)', false],
  ['message.age > 100 ; false', true],
  ['[1, 2].all(x, x < message.age)', true],
])('all clients agree on %s', async (expr, isAccepted) => {
  const place = await declare('Avro', {
    domainRules: [{ name: 'r', kind: 'CONDITION', mode: 'WRITE', type: 'CEL', expr }],
  })
  for (const { name, write } of CLIENTS) {
    expect(
      await write(place, ADA).then(
        () => true,
        () => false,
      ),
      name,
    ).toBe(isAccepted)
  }
})

test("Confluent's clients refuse to write with the keys of persons", async () => {
  const serde = record({ ...email, type: ['null', 'string'] }, { name: 'age', type: 'int' })
  const rule = encryption({ 'encrypt.person.field': 'age' }, 'ENCRYPT_PERSON')
  const place = await declare('Avro', { domainRules: [rule] }, serde)
  expect((await CLIENTS[0]!.write(place, ADA)).includes('secret')).toBe(false)
  for (const { name, write } of CLIENTS.slice(1)) await expect(write(place, ADA), name).rejects.toThrow(/executor/i)
})

test('the broker refuses the records of kcat that break a rule, and accepts what each client encrypts', async () => {
  const adult = { name: 'adult', kind: 'CONDITION', mode: 'WRITE', type: 'CEL', expr: 'message.age >= 18' }
  const place = await declare('Json', { domainRules: [adult, encryption({})] })
  const { schemaType, text: schema } = place.serde.definition
  const metadata = { properties: { 'ottla.enforce': 'value' } }
  await admin.call('POST', `/subjects/${place.topic}-value/versions`, { schemaType, schema, metadata })
  const isAccepted = async (record: string): Promise<boolean> => {
    const args = ['-b', kafka, '-P', '-t', place.topic, '-D', '|']
    const { code, stderr } = await runCommand('kcat', args, { stdin: record, timeoutMs: 60_000 })
    if (code !== 0) expect(stderr).toContain('Broker failed to validate record')
    return code === 0
  }
  await until('the check', 60_000, async () => ((await isAccepted('no schema')) ? undefined : true))
  for (const { name, write } of CLIENTS) {
    const good = String(await write(place, ADA))
    const [young, plain] = [good.replace(/("age": ?)36/, '$13'), good.slice(0, 5) + JSON.stringify(ADA)]
    expect([await isAccepted(good), await isAccepted(young), await isAccepted(plain)], name).toEqual([
      true,
      false,
      false,
    ])
  }
})

async function post(url: string, headers: Record<string, string>, body: object): Promise<string> {
  const send = async (): Promise<string | undefined> => {
    const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) }).catch(() => null)
    return response?.ok === true ? await response.text() : undefined
  }
  return await outsideStart(until(url, 90_000, send))
}

test('keys in Vault', async () => {
  const dev = [
    '-dev',
    '-dev-no-store-token',
    '-dev-root-token-id=for-tests',
    `-dev-listen-address=127.0.0.1:${vaultPort}`,
  ]
  startChild(join(condaFolder('vault'), 'bin', 'vault'), ['server', ...dev])
  const call = (path: string, body = {}): Promise<string> =>
    post(`${vault}/v1/${path}`, { 'x-vault-token': 'for-tests' }, body)
  await call('sys/mounts/transit', { type: 'transit' })
  await call('transit/keys/shop')
  const key = {
    'encrypt.kek.name': 'vault',
    'encrypt.kms.type': 'hcvault',
    'encrypt.kms.key.id': `${vault}/transit/keys/shop`,
  }
  const ruleSet = { domainRules: [encryption(key)] }
  const place = await declare('Avro', ruleSet)
  const old = await CLIENTS[0]!.write(place, ADA)
  await call('transit/keys/shop/rotate')
  await exchange('Avro', ruleSet)
  await allRead(place, old, ADA, 'a key from before the rotation')
  await call('transit/keys/shop/config', { min_decryption_version: 2 })
  await expect(CLIENTS[0]!.write(place, ADA)).rejects.toThrow('Vault at')
})

test('keys in AWS KMS', async () => {
  startChild('python3', ['-m', 'moto.server', '-H', '127.0.0.1', '-p', String(awsPort)], {
    PYTHONPATH: pythonRuleModules,
  })
  const headers = {
    'content-type': 'application/x-amz-json-1.1',
    'x-amz-target': 'TrentService.CreateKey',
    authorization: 'AWS4-HMAC-SHA256 Credential=a/20260101/eu-west-1/kms/aws4_request, SignedHeaders=host, Signature=0',
  }
  const { KeyMetadata } = JSON.parse(await post(aws, headers, {})) as { KeyMetadata: { Arn: string } }
  const key = { 'encrypt.kek.name': 'aws', 'encrypt.kms.type': 'aws-kms', 'encrypt.kms.key.id': KeyMetadata.Arn }
  await exchange('Avro', { domainRules: [encryption(key)] })
})
