/**
 * A broker's view of `_schemas`: only the versions, within a memory budget. The topic may exceed the available memory,
 * which would otherwise cause a crash loop.
 */
import { checkJsonSize } from '@ottla/base'
import { isObject } from '@ottla/schema'
import { MARKER, MAX_KEY_LENGTH } from './enforcement.ts'
import type { Version } from './entities.ts'
import { guidOf } from './guid.ts'
import { contentOf } from './state.ts'

const MIB = 1024 * 1024
/** Registries accept schemas of about 1 MB. */
const MAX_VALUE_LENGTH = 2 * MIB
const MAX_BYTES = 128 * MIB
/** Reserved for versions with `ottla.enforce`, so that rules can still change when the budget is exhausted. */
const RESERVED_BYTES = 64 * MIB
const MAX_VERSIONS = 10_000

export interface CachedVersion extends Version {
  /** True if its record has the property `ottla.enforce`. */
  readonly hasEnforceProperty: boolean
  /** An estimate of its memory. */
  readonly bytes: number
}

export class RuleState {
  /** The versions are in no order. */
  readonly subjects: Map<string, Map<number, CachedVersion>> = new Map()
  #bytes = 0

  /** Returns the subject that has changed, or null. Throws an error for a record that is damaged or not kept. */
  apply(keyText: string, valueText: string | null, timestamp: number): string | null {
    if (Buffer.byteLength(keyText) > MAX_KEY_LENGTH || (valueText?.length ?? 0) > MAX_VALUE_LENGTH) {
      throw new Error('it is too large, so this broker ignores it')
    }
    const key = JSON.parse(keyText) as unknown
    if (!isObject(key) || typeof key['subject'] !== 'string') return null
    const { subject, keytype } = key
    if (keytype === 'SCHEMA') this.#put(subject, Number(key['version']), valueText, timestamp)
    else if (keytype === 'DELETE_SUBJECT' && valueText !== null) {
      const last = Number(objectOf(valueText)['version'])
      const versions = this.subjects.get(subject)
      for (const [number, one] of versions ?? []) {
        if (number <= last && !one.deleted) versions!.set(number, { ...one, deleted: true })
      }
    } else return null
    return subject
  }

  #put(subject: string, version: number, text: string | null, timestamp: number): void {
    const versions = this.subjects.get(subject) ?? new Map<number, CachedVersion>()
    const freed = versions.get(version)?.bytes ?? 0
    if (text === null) {
      this.#bytes -= freed
      versions.delete(version)
      if (versions.size === 0) this.subjects.delete(subject)
      return
    }
    const hasEnforceProperty = text.includes(MARKER)
    const bytes = estimateMemory(subject, text)
    const isFull = this.#bytes - freed + bytes > MAX_BYTES + (hasEnforceProperty ? RESERVED_BYTES : 0)
    if (isFull || (freed === 0 && versions.size >= MAX_VERSIONS)) {
      throw new Error('this broker has no room for more schemas, and ignores it. Delete schemas permanently')
    }
    const value = objectOf(text)
    const content = contentOf(value)
    const stored = { subject, version, id: Number(value['id']), deleted: value['deleted'] === true, timestamp }
    versions.set(version, { ...content, ...stored, guid: guidOf(content), hasEnforceProperty, bytes })
    this.subjects.set(subject, versions)
    this.#bytes += bytes - freed
  }
}

function objectOf(text: string): Parameters<typeof contentOf>[0] {
  checkJsonSize(text)
  const value = JSON.parse(text) as unknown
  if (!isObject(value)) throw new Error('its value is not a JSON object')
  return value
}

/** Each bracket or comma can become an object, also inside the schema when it is parsed. */
function estimateMemory(subject: string, text: string): number {
  let objects = 0
  for (let at = 0; at < text.length; at++) {
    const char = text[at]
    if (char === '{' || char === '[' || char === ',') objects++
  }
  return 1024 + 2 * (subject.length + text.length) + 32 * objects
}
