/** Confluent's DEK registry API, and per-person keys. The registry sees only wrapped keys. */
import { jsonObject, validateInput } from '@ottla/http'
import * as v from 'valibot'
import { RegistryError } from '../errors.ts'
import { type DataKeys, type Dek, type Kek, keyNotFound, type Stored } from '../keys/data-keys.ts'
import type { PersonKey, PersonKeyName, PersonKeys } from '../keys/person-keys.ts'
import { requireOwner } from '../ownership.ts'
import { type Call, paginate, queryFlag, type Route } from './call.ts'

const KEKS_PATH = '/dek-registry/v1/keks'
const DEKS_PATH = `${KEKS_PATH}/:kek/deks/:subject`
const PERSONS_PATH = '/person-keys/v1'
const DEFAULT_ALGORITHM = 'AES256_GCM'

const textField = (max: number): v.GenericSchema<string> => v.pipe(v.string(), v.nonEmpty(), v.maxLength(max))
const keyMaterialField = (max: number): v.GenericSchema<string> => v.pipe(textField(max), v.base64('must be base64'))

const KekBody = jsonObject({
  name: v.pipe(textField(256), v.regex(/^[\p{L}_][\p{L}\d_.-]*$/u, 'must have only letters, digits, _ . and -')),
  kmsType: textField(100),
  kmsKeyId: textField(2048),
  kmsProps: v.nullish(v.record(v.string(), v.string())),
  doc: v.nullish(v.pipe(v.string(), v.maxLength(10_000))),
  shared: v.nullish(v.literal(false, 'must be false: this registry never calls a KMS'), false),
})
const DekBody = jsonObject({
  version: v.nullish(v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(2 ** 31 - 1)), 1),
  algorithm: v.nullish(v.picklist(['AES128_GCM', 'AES256_GCM', 'AES256_SIV']), DEFAULT_ALGORITHM),
  encryptedKeyMaterial: keyMaterialField(4096),
})
const PersonKeyBody = jsonObject({ encryptedKeyMaterial: keyMaterialField(200) })

const invalid = (message: string): RegistryError => new RegistryError(42271, `Invalid key: ${message}`)
const subjects = ({ path }: Call): string[] => [path['subject']!]

/** Makes GET routes catch up with the key topic first. Writes do so themselves. */
function withCatchUp({ topic }: DataKeys | PersonKeys, routes: readonly Route[]): Route[] {
  return routes.map((route) => {
    if (route.method !== 'GET') return { ...route, changes: true }
    const run = async (call: Call): Promise<unknown> => {
      await topic.catchUp()
      return route.run(call)
    }
    return { ...route, run }
  })
}

function deletionRoutes(
  keys: DataKeys,
  path: string,
  find: (call: Call) => Stored<Kek | Dek>[],
  more: Partial<Route> = {},
): Route[] {
  const mark = (call: Call, state: Parameters<DataKeys['mark']>[1]): Promise<void> => {
    requireOwner(call.enforcing, call.path['subject'] ?? null, 'delete or undelete its keys')
    return keys.mark(() => find(call), state)
  }
  return [
    {
      ...more,
      method: 'DELETE',
      path,
      run: (call) => mark(call, queryFlag(call, 'permanent') ? 'destroyed' : 'deleted'),
    },
    { ...more, method: 'POST', path: `${path}/undelete`, run: (call) => mark(call, 'live') },
  ]
}

/** Without access to the KMS, the registry cannot tell a key from garbage that would stop all producers. */
function createDek(keys: DataKeys, { path, body, enforcing }: Call): Promise<Stored<Dek>> {
  requireOwner(enforcing, path['subject']!, 'create its data keys')
  return keys.create({ ...validateInput(DekBody, body, invalid), kekName: path['kek']!, subject: path['subject']! })
}

export function dataKeyRoutes(keys: DataKeys): Route[] {
  const kekOf = (call: Call, deleted = queryFlag(call, 'deleted')): Stored<Kek> => keys.kek(call.path['kek']!, deleted)
  /** All versions, or the one of the path. -1 is the latest. */
  const deksOf = (call: Call, deleted = queryFlag(call, 'deleted'), version = call.path['version']): Stored<Dek>[] => {
    const subject = call.path['subject']!
    const algorithm = call.query.get('algorithm') ?? DEFAULT_ALGORITHM
    const all = keys.deks({ kekName: call.path['kek']!, subject, algorithm }, deleted)
    const isLatest = version === '-1' || version === 'latest'
    const found = isLatest
      ? all.slice(-1)
      : all.filter((key) => version === undefined || String(key.version) === version)
    if (found.length === 0) throw keyNotFound(subject)
    return found
  }
  return withCatchUp(keys, [
    {
      method: 'GET',
      path: KEKS_PATH,
      run: (call) =>
        paginate(
          call,
          keys.keks(queryFlag(call, 'deleted')).map(({ name }) => name),
        ),
    },
    {
      method: 'POST',
      path: KEKS_PATH,
      body: KekBody,
      run: ({ body }) => keys.create(validateInput(KekBody, body, invalid)),
    },
    { method: 'GET', path: `${KEKS_PATH}/:kek`, isForAllUsers: true, run: (call) => kekOf(call) },
    {
      method: 'GET',
      path: `${KEKS_PATH}/:kek/deks`,
      run: (call) =>
        paginate(call, [
          ...new Set(
            keys.deks({ kekName: kekOf(call).name }, queryFlag(call, 'deleted')).map(({ subject }) => subject),
          ),
        ]),
    },
    {
      method: 'POST',
      path: DEKS_PATH,
      subjects,
      body: DekBody,
      run: (call) => createDek(keys, call),
    },
    { method: 'GET', path: DEKS_PATH, subjects, run: (call) => deksOf(call, undefined, '1')[0] },
    {
      method: 'GET',
      path: `${DEKS_PATH}/versions`,
      subjects,
      run: (call) =>
        paginate(
          call,
          deksOf(call).map(({ version }) => version),
        ),
    },
    { method: 'GET', path: `${DEKS_PATH}/versions/:version`, subjects, run: (call) => deksOf(call)[0] },
    ...deletionRoutes(keys, `${KEKS_PATH}/:kek`, (call) => [kekOf(call, true)]),
    ...deletionRoutes(keys, DEKS_PATH, (call) => deksOf(call, true), { subjects }),
    ...deletionRoutes(keys, `${DEKS_PATH}/versions/:version`, (call) => deksOf(call, true), { subjects }),
  ])
}

export function personKeyRoutes(keys: PersonKeys): Route[] {
  const personOf = ({ path }: Call): string => {
    if (/^[\da-f]{64}$/.test(path['person']!)) return path['person']!
    throw invalid('identify the person by the hash of their id, as 64 hexadecimal digits')
  }
  const nameOf = (call: Call): PersonKeyName => ({
    person: personOf(call),
    kekName: call.path['kek']!,
    subject: call.path['subject']!,
  })
  // A missing key is not a 404. Otherwise a registry without these routes would make all fields look erased.
  const shown = (key: PersonKey | undefined): object => ({
    keyId: key?.keyId,
    encryptedKeyMaterial: key?.encryptedKeyMaterial,
  })
  const ofSubject = `${PERSONS_PATH}/keks/:kek/subjects/:subject`
  return withCatchUp(keys, [
    { method: 'GET', path: `${ofSubject}/persons/:person`, subjects, run: (call) => shown(keys.find(nameOf(call))) },
    {
      method: 'POST',
      path: `${ofSubject}/persons/:person`,
      subjects,
      body: PersonKeyBody,
      run: async (call) =>
        shown(await keys.create(nameOf(call), validateInput(PersonKeyBody, call.body, invalid).encryptedKeyMaterial)),
    },
    {
      method: 'GET',
      path: `${ofSubject}/keys/:id`,
      subjects,
      run: ({ path }) => {
        const key = keys.byId(path['id']!)
        if (key === undefined || (key.subject === path['subject'] && key.kekName === path['kek'])) return shown(key)
        throw invalid('it belongs to another subject. Read the record with the subject that wrote it')
      },
    },
    {
      method: 'GET',
      path: `${PERSONS_PATH}/persons/:person`,
      run: (call) => ({ topic: keys.topic.name, keys: keys.list(personOf(call)) }),
    },
    {
      method: 'DELETE',
      path: `${PERSONS_PATH}/persons/:person`,
      run: async (call) => ({ destroyed: await keys.destroy(personOf(call)) }),
    },
  ])
}
