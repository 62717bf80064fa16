/**
 * The keys of one registry. A KEK stays in a KMS and wraps the data key (DEK) of each subject. The DEK of a subject
 * wraps the key of each person. The registry stores only wrapped keys. Each function returns synchronously or throws
 * `Pending`.
 */

import type { RegistryConnection } from '@ottla/base'
import { shellQuote } from '@ottla/base/escape'
import { whenReady } from '../contract/pending.ts'
import { SchemaError } from '../format.ts'
import type { RegistryClient } from '../serde/registry-client.ts'
import type { RegistryResponses } from '../serde/registry-responses.ts'
import { decrypt, encrypt, extractKey, newKeyMaterial } from './cipher.ts'
import {
  type Environment,
  environment,
  hkdfSync,
  type KeyClock,
  machineClock,
  randomBytes,
  warn,
} from './environment.ts'
import { KeyCache, MissingKeyError } from './key-cache.ts'
import { createKms, type Kms } from './kms.ts'
import { PERSON_KEY_TTL_MS } from './person.ts'
import type { Settings } from './settings.ts'

const DAY_MS = 86_400_000
/** The minimum lifetime of a DEK, because clock skew can make a new key appear expired. */
const MIN_DEK_TTL_MS = 3_600_000
const PERSON_KEY_BYTES = 32
/** By its length, the registry tells a wrapped seed from a wrapped plain key, which it refuses. */
const PERSON_SEED_BYTES = 33

type StoredKek = RegistryResponses['kek']
type StoredDek = RegistryResponses['dek']
type StoredPersonKey = RegistryResponses['personKey']

export interface Dek {
  readonly version: number
  readonly key: Buffer
  readonly ts: number
}

export interface PersonKey {
  readonly id: Buffer
  readonly key: Buffer
  /** True if the subject's DEK does not unwrap the registered material. */
  readonly isOpaque?: boolean
}

const encodeSegment = encodeURIComponent
const kekPath = (name: string): string => `/dek-registry/v1/keks/${encodeSegment(name)}`
const personsPath = ({ kekName }: Settings, subject: string): string =>
  `/person-keys/v1/keks/${encodeSegment(kekName)}/subjects/${encodeSegment(subject)}`

function nullOnStatus<T>(status: number, call: Promise<T>): Promise<T | null> {
  return call.catch((error: unknown) => {
    if (error instanceof SchemaError && error.status === status) return null
    throw error
  })
}

/** NO_KEY stops a consumer, which would otherwise dead-letter every record. */
function rethrowAsNoKey(error: unknown): never {
  if (!(error instanceof SchemaError) || error.retriable) throw error
  throw new SchemaError('NO_KEY', error.message, error.status, false, error.reason)
}

export class Keys {
  readonly #client: RegistryClient
  readonly #envOverrides: Environment
  readonly #clock: KeyClock
  readonly #deks: KeyCache<Dek>
  readonly #persons: KeyCache<PersonKey | null>

  /** `kms` overrides environment variables. */
  constructor(client: RegistryClient, { kms = {}, clock = machineClock }: RegistryConnection) {
    this.#client = client
    this.#envOverrides = kms
    this.#clock = clock
    this.#deks = new KeyCache(clock)
    this.#persons = new KeyCache(clock)
  }

  /** Resolves when all in-flight DEK loads have finished. */
  loading(): Promise<void> | undefined {
    const { loading } = this.#deks
    return loading.length === 0 ? undefined : Promise.all(loading).then(() => {})
  }

  /** Call it before each record, because any writer can name a key version just before it is created. */
  forgetMissing(): void {
    this.#deks.forgetMissing()
    this.#persons.forgetMissing()
  }

  /** Creates the subject's first DEK, and rotates it on expiry, if the user owns the subject. */
  forWriting(settings: Settings, subject: string): Dek {
    const { expiryDays } = settings
    const ttlMs = ({ ts }: Dek): number =>
      expiryDays === 0 ? Infinity : Math.max(MIN_DEK_TTL_MS, ts + expiryDays * DAY_MS - this.#clock.now())
    return this.#deks.get(
      JSON.stringify([settings, subject]),
      () => this.#loadOrCreateDek(settings, subject).catch(rethrowAsNoKey),
      ttlMs,
    )
  }

  forReading(settings: Settings, subject: string, version: number): Dek {
    const load = async (): Promise<Dek> => {
      // A key that does not exist is the record's fault, so the reader's access to the KMS is checked afterwards.
      const stored = await this.#fetchDek(settings, subject, version, true).catch(rethrowAsNoKey)
      if (stored !== null) {
        const kms = await this.#kms(settings, false).catch(rethrowAsNoKey)
        return await this.#unwrapDek(stored, kms, settings, subject).catch(rethrowAsNoKey)
      }
      await this.#confirmMiss(settings)
      throw new MissingKeyError(
        'ENCRYPTION_FAILED',
        `version ${version} of the data key for subject ${subject} and KEK ${settings.kekName} does not exist`,
      )
    }
    return this.#deks.get(JSON.stringify([settings, subject, version]), load, () => Infinity)
  }

  /** A new key is always random, so a writer that still has an erased key cannot bring it back. */
  ofPerson(settings: Settings, subject: string, person: string): PersonKey {
    const dek = this.forWriting(settings, subject)
    const path = `${personsPath(settings, subject)}/persons/${person}`
    const load = async (): Promise<PersonKey | null> => {
      let stored = await this.#client.request('optionalPersonKey', 'GET', path)
      if (stored.keyId === undefined) {
        const encryptedKeyMaterial = encrypt(wrappingKeyOf(dek), randomBytes(PERSON_SEED_BYTES)).toString('base64')
        stored = await this.#client.request('personKey', 'POST', path, { encryptedKeyMaterial })
      }
      return unwrapPersonKey(stored, dek)
    }
    return this.#persons.get(path, load, () => PERSON_KEY_TTL_MS)!
  }

  /** null if the key is erased. */
  byId(settings: Settings, subject: string, id: Buffer): PersonKey | null {
    const path = `${personsPath(settings, subject)}/keys/${id.toString('hex')}`
    const load = async (): Promise<PersonKey | null> => {
      const stored = await this.#client.request('optionalPersonKey', 'GET', path)
      if (stored.keyId !== undefined) {
        return unwrapPersonKey(stored, await whenReady(() => this.forReading(settings, subject, 1)))
      }
      await this.#confirmMiss(settings)
      return null
    }
    return this.#persons.get(path, load, () => PERSON_KEY_TTL_MS)
  }

  /** A registry without the rule's KEK has lost its keys or never had them, so a miss says nothing about the record. */
  async #confirmMiss(settings: Settings): Promise<void> {
    await resolveKek(this.#client, settings, false).catch(rethrowAsNoKey)
  }

  async #loadOrCreateDek(settings: Settings, subject: string): Promise<Dek> {
    const { kekName, algorithm, expiryDays } = settings
    const kms = await this.#kms(settings, true)
    const latest = await this.#fetchDek(settings, subject, expiryDays === 0 ? 1 : -1, false)
    if (latest !== null && (expiryDays === 0 || this.#clock.now() - latest.ts <= expiryDays * DAY_MS)) {
      return await this.#unwrapDek(latest, kms, settings, subject)
    }
    const version = (latest?.version ?? 0) + 1
    const encryptedKeyMaterial = (await kms.wrap(newKeyMaterial(algorithm, subject))).toString('base64')
    const body = { subject, version, algorithm, encryptedKeyMaterial }
    // Another writer may win the race. The stored key is authoritative.
    const created = await nullOnStatus(
      409,
      this.#client.request('dek', 'POST', `${kekPath(kekName)}/deks/${encodeSegment(subject)}`, body),
    ).catch((error: unknown) => {
      if (!(error instanceof SchemaError) || error.status !== 403) throw error
      const remedy = `A user with ALTER_CONFIGS on the topic must run: ottla schema keys ${shellQuote(subject)}`
      if (latest === null) throw new SchemaError('NO_KEY', `${subject} has no data key yet. ${remedy}`, 403)
      warn(`The data key of ${subject} has expired, and remains in use until it is rotated. ${remedy}`)
      return latest
    })
    const stored = created ?? (await this.#fetchDek(settings, subject, version, false))
    if (stored === null) {
      throw new SchemaError(
        'ENCRYPTION_FAILED',
        `version ${version} of the data key of ${subject} is deleted. Undelete it in the registry`,
      )
    }
    return await this.#unwrapDek(stored, kms, settings, subject)
  }

  #fetchDek(
    { kekName, algorithm }: Settings,
    subject: string,
    version: number,
    deleted: boolean,
  ): Promise<StoredDek | null> {
    const path = `${kekPath(kekName)}/deks/${encodeSegment(subject)}/versions/${version}?algorithm=${algorithm}&deleted=${deleted}`
    return nullOnStatus(404, this.#client.request('dek', 'GET', path))
  }

  async #unwrapDek(
    { version, encryptedKeyMaterial, ts }: StoredDek,
    kms: Kms,
    { algorithm }: Settings,
    subject: string,
  ): Promise<Dek> {
    return {
      version,
      ts,
      key: extractKey(await kms.unwrap(Buffer.from(encryptedKeyMaterial, 'base64')), algorithm, subject),
    }
  }

  async #kms(settings: Settings, isWriter: boolean): Promise<Kms> {
    const { kmsType, kmsKeyId } = await resolveKek(this.#client, settings, isWriter)
    return createKms(kmsType, kmsKeyId, { ...environment(), ...this.#envOverrides })
  }
}

/** Finds the KEK of a rule. With `createIfMissing`, a missing one is registered. Rejects with SchemaError. */
export async function resolveKek(
  client: RegistryClient,
  { kekName: name, kmsType, kmsKeyId }: Settings,
  createIfMissing: boolean,
): Promise<StoredKek> {
  const find = (): Promise<StoredKek | null> =>
    nullOnStatus(404, client.request('kek', 'GET', `${kekPath(name)}?deleted=${!createIfMissing}`))
  let kek = await find()
  if (kek === null && createIfMissing && kmsType !== undefined && kmsKeyId !== undefined) {
    const body = { name, kmsType, kmsKeyId, shared: false }
    kek = (await nullOnStatus(409, client.request('kek', 'POST', '/dek-registry/v1/keks', body))) ?? (await find())
  }
  if (kek === null) {
    const advice = createIfMissing
      ? '. Set encrypt.kms.type and encrypt.kms.key.id in the rule, or undelete the KEK'
      : ''
    throw new SchemaError('ENCRYPTION_FAILED', `KEK ${name} does not exist in the schema registry${advice}`)
  }
  if (kek.kmsType !== (kmsType ?? kek.kmsType) || kek.kmsKeyId !== (kmsKeyId ?? kek.kmsKeyId)) {
    throw new SchemaError(
      'ENCRYPTION_FAILED',
      `KEK ${name} is registered with key ${kek.kmsKeyId} in ${kek.kmsType}, but the encryption rule specifies a different key. Use a different encrypt.kek.name`,
    )
  }
  return kek
}

function deriveKey(secret: Buffer, salt: Buffer | string, purpose: string): Buffer {
  return Buffer.from(hkdfSync('sha256', secret, salt, purpose, PERSON_KEY_BYTES))
}

/** Differs from the DEK, because a service would otherwise decrypt a wrapped seed that is sent as a field. */
function wrappingKeyOf({ key }: Dek): Buffer {
  return deriveKey(key, '', 'ottla person key wrapping')
}

/** The key depends on its id, which the registry chooses. A saved seed that is stored again yields a different key. */
function unwrapPersonKey({ keyId, encryptedKeyMaterial }: StoredPersonKey, dek: Dek): PersonKey {
  const id = Buffer.from(keyId!, 'hex')
  const wrapped = Buffer.from(encryptedKeyMaterial, 'base64')
  const seed = decrypt(wrappingKeyOf(dek), wrapped)
  if (seed !== null) return { id, key: deriveKey(seed, id, 'ottla person key') }
  // The first release wrapped the key itself. The registry no longer accepts such material.
  const unboundKey = decrypt(dek.key, wrapped)
  if (unboundKey?.length === PERSON_KEY_BYTES) return { id, key: unboundKey }
  // Any producer can register material, and the registry cannot check it. Refusing it would block the person's writes.
  // This key is as secret as the DEK, and is erased with the material.
  return {
    id,
    key: deriveKey(Buffer.concat([dek.key, wrapped]), id, 'ottla person key from opaque material'),
    isOpaque: true,
  }
}
