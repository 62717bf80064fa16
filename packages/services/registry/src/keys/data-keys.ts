/** KEKs, and the wrapped data keys (DEKs) of subjects, with the records of Confluent's `_dek_registry_keys`. */

import { createHash } from 'node:crypto'
import { Quota } from '@ottla/http/light'
import type { ServiceContext } from '@ottla/service-kit'
import { RegistryError, tooManyKeys } from '../errors.ts'
import { KeyTopic, PROMPT_COMPACTION_CONFIGS } from './key-topic.ts'

export interface Kek {
  readonly name: string
  readonly kmsType: string
  readonly kmsKeyId: string
  readonly kmsProps?: Readonly<Record<string, string>> | null | undefined
  readonly doc?: string | null | undefined
  readonly shared: boolean
}

export interface DekName {
  readonly kekName: string
  readonly subject: string
  readonly algorithm: string
  readonly version: number
}

export interface Dek extends DekName {
  readonly encryptedKeyMaterial: string
}

/** `ts` is the time of creation, in ms since 1970. A deleted key still decrypts, until it is deleted permanently. */
export type Stored<T> = T & { readonly ts: number; readonly deleted: boolean }

const MAX_KEYS = 100_000
/** All KEKs count as one subject. */
const KEK_QUOTA_SUBJECT = 'KEKs'

const kekKey = (name: string): string => JSON.stringify({ tenant: 'default', type: 'KEK', name })
const dekKey = ({ kekName, subject, algorithm, version }: DekName): string =>
  JSON.stringify({ tenant: 'default', type: 'DEK', kekName, subject, algorithm, version })
const keyOf = (kek: Kek | Dek): string => ('name' in kek ? kekKey(kek.name) : dekKey(kek))

export const keyNotFound = (what: string): RegistryError => new RegistryError(40470, `Key '${what}' not found`)

const TAG_BYTES = 16

/**
 * A hash of the authentication tag at the end of a wrapped key, which identifies it however the rest is spelled. null
 * if the material is too short to be a key.
 */
function fingerprintOf({ encryptedKeyMaterial }: Dek): string | null {
  const wrapped = Buffer.from(encryptedKeyMaterial ?? '', 'base64')
  const ofVault = /^vault:[^:]*:(.*)$/s.exec(wrapped.toString('latin1'))?.[1]
  const sealed = ofVault === undefined ? wrapped : Buffer.from(ofVault, 'base64')
  return sealed.length < TAG_BYTES ? null : createHash('sha256').update(sealed.subarray(-TAG_BYTES)).digest('hex')
}

/** Ottla's own record type. It outlives a destroyed DEK, so that no other subject can register a saved copy. */
const DESTROYED_RECORD_TYPE = 'DESTROYED_DEK'

function destructionRecords(key: Kek | Dek): [string, string][] {
  if ('name' in key) return []
  const digest = fingerprintOf(key)
  return digest === null ? [] : [[JSON.stringify({ type: DESTROYED_RECORD_TYPE, subject: key.subject, digest }), '{}']]
}

const createDestroyedQuota = (): Quota => new Quota({ resource: 'destroyed keys', capacity: MAX_KEYS })

export class DataKeys {
  readonly topic: KeyTopic
  /** Every producer can add keys, so each subject gets a fair share. */
  #quota: Quota
  readonly #now: () => number
  readonly #keys = new Map<string, Stored<Kek | Dek>>()
  /** Compaction compares the text of keys, and another registry may have written its properties in another order. */
  readonly #writtenKeys = new Map<string, string>()
  readonly #fingerprints = new WeakMap<Kek | Dek, string | null>()
  /** The subjects of destroyed DEKs, by fingerprint. */
  readonly #destroyed = new Map<string, string>()
  #destroyedQuota = createDestroyedQuota()

  constructor({ kafka, clock }: ServiceContext, topic: string, maxKeys: number = MAX_KEYS) {
    const createQuota = (): Quota => new Quota({ resource: 'keys', capacity: maxKeys })
    this.#quota = createQuota()
    this.#now = () => clock.now()
    this.topic = new KeyTopic(kafka, {
      topic,
      configs: PROMPT_COMPACTION_CONFIGS,
      apply: (key, value) => this.#apply(key, value),
      replace: (replay) => {
        for (const map of [this.#keys, this.#writtenKeys, this.#destroyed]) map.clear()
        this.#quota = createQuota()
        this.#destroyedQuota = createDestroyedQuota()
        replay()
      },
    })
  }

  keks(deleted: boolean): Stored<Kek>[] {
    return [...this.#keys.values()].filter((key): key is Stored<Kek> => 'name' in key && (deleted || !key.deleted))
  }

  /** Throws RegistryError. */
  kek(name: string, deleted: boolean): Stored<Kek> {
    const found = this.#keys.get(kekKey(name))
    if (found === undefined || (found.deleted && !deleted)) throw keyNotFound(name)
    return found as Stored<Kek>
  }

  /** The matching DEKs, sorted by version. */
  deks(requested: Partial<DekName>, deleted: boolean): Stored<Dek>[] {
    const parts = Object.entries(requested) as [keyof DekName, unknown][]
    return [...this.#keys.values()]
      .filter((key): key is Stored<Dek> => !('name' in key) && parts.every(([name, value]) => key[name] === value))
      .filter((key) => deleted || !key.deleted)
      .sort((a, b) => a.version - b.version)
  }

  /** Of two calls for the same key, exactly one succeeds. Not even a deleted key is replaced: records may need it. */
  async create<T extends Kek | Dek>(key: T): Promise<Stored<T>> {
    return await this.topic.change(async (append) => {
      const given: Kek | Dek = key
      if (!('name' in given)) this.kek(given.kekName, false)
      if (this.#keys.has(keyOf(key))) {
        throw new RegistryError(40971, `Key '${'name' in given ? given.name : given.subject}' already exists`)
      }
      if (!('name' in given)) this.#refuseCopy(given)
      const owner = 'name' in given ? KEK_QUOTA_SUBJECT : given.subject
      if (this.#quota.violation({ principal: owner }) !== null) throw tooManyKeys(owner, 'Delete old keys permanently')
      if (this.#destroyedQuota.violation({ principal: owner }) !== null) {
        throw tooManyKeys(owner, `Write tombstones for ${DESTROYED_RECORD_TYPE} records to ${this.topic.name}`)
      }
      const stored = { ...key, ts: this.#now(), deleted: false }
      await append([this.#record(stored, stored)])
      return stored
    })
  }

  /** Changes the deletion state of the keys that `find` returns, which must include soft-deleted ones. */
  async mark(find: () => readonly Stored<Kek | Dek>[], requested: 'live' | 'deleted' | 'destroyed'): Promise<void> {
    await this.topic.change(async (append) => {
      const keys = find()
      for (const key of keys) {
        if (requested === 'destroyed' && !key.deleted) {
          throw new RegistryError(40471, 'The key must be soft-deleted before it is deleted permanently')
        }
        if (
          requested !== 'live' &&
          'name' in key &&
          this.deks({ kekName: key.name }, requested === 'destroyed').length > 0
        ) {
          throw new RegistryError(42272, `Cannot delete KEK '${key.name}': it still has data keys`)
        }
        if (requested === 'live' && !('name' in key)) this.kek(key.kekName, false)
      }
      await append(
        keys.flatMap((key) =>
          requested === 'destroyed'
            ? [...destructionRecords(key), this.#record(key, null)]
            : [this.#record(key, { ...key, deleted: requested === 'deleted' })],
        ),
      )
    })
  }

  /** Keys from Confluent's clients do not name their subject, so services would decrypt with a copy. */
  #refuseCopy(dek: Dek): void {
    const fingerprint = fingerprintOf(dek)
    if (fingerprint === null) return
    if ((this.#destroyed.get(fingerprint) ?? dek.subject) !== dek.subject) {
      throw new RegistryError(42271, 'Invalid key: it belonged to another subject')
    }
    for (const other of this.#keys.values()) {
      if (this.#fingerprints.get(other) === fingerprint && 'subject' in other && other.subject !== dek.subject) {
        throw new RegistryError(42271, 'Invalid key: it belongs to another subject')
      }
    }
  }

  #record(kek: Kek | Dek, value: Stored<Kek | Dek> | null): [string, string | null] {
    const key = keyOf(kek)
    return [
      this.#writtenKeys.get(key) ?? key,
      value && JSON.stringify({ type: 'name' in kek ? 'KEK' : 'DEK', ...value }),
    ]
  }

  #applyDestruction(subject: string, fingerprint: string, value: string | null): void {
    const before = this.#destroyed.size
    if (value === null) this.#destroyed.delete(fingerprint)
    else this.#destroyed.set(fingerprint, subject)
    this.#destroyedQuota.charge({ principal: subject }, this.#destroyed.size - before)
  }

  #apply(text: string, value: string | null): void {
    const { type, ...name } = JSON.parse(text) as { readonly type: string; readonly digest: string } & Kek & Dek
    if (type === DESTROYED_RECORD_TYPE) this.#applyDestruction(name.subject, name.digest, value)
    if (type !== 'KEK' && type !== 'DEK') return
    const key = type === 'KEK' ? kekKey(name.name) : dekKey({ ...name, version: name.version ?? 1 })
    if (text !== key) this.#writtenKeys.set(key, text)
    const before = this.#keys.size
    if (value === null) {
      this.#keys.delete(key)
    } else {
      const { type: _type, offset: _offset, ...stored } = JSON.parse(value) as Readonly<Record<string, unknown>>
      const added = { ...(type === 'DEK' && { version: 1 }), deleted: false, ...stored } as unknown as Stored<Kek | Dek>
      this.#keys.set(key, added)
      if (!('name' in added)) this.#fingerprints.set(added, fingerprintOf(added))
    }
    this.#quota.charge({ principal: type === 'KEK' ? KEK_QUOTA_SUBJECT : name.subject }, this.#keys.size - before)
  }
}
