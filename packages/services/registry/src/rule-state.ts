/**
 * A broker's view of `_schemas`: only the versions, within a memory budget. The topic may exceed the available memory,
 * which would otherwise cause a crash loop.
 *
 * A subject is required if it has had a rule, or if a required subject refers to it. Other subjects are cached in a
 * separate budget, so a user who cannot enable enforcement cannot displace anything that enforcement needs.
 */
import { checkJsonSize } from '@ottla/base'
import { isObject } from '@ottla/schema'
import { MARKER, MAX_KEY_LENGTH, topicOf } from './enforcement.ts'
import type { Version } from './entities.ts'
import { guidOf } from './guid.ts'
import { contentOf } from './state.ts'
import { parseSubject, qualifySubject } from './subject-name.ts'

const MIB = 1024 * 1024
/** Registries accept schemas of about 1 MB. */
const MAX_VALUE_LENGTH = 2 * MIB
const MAX_REQUIRED_BYTES = 128 * MIB
const MAX_OTHER_BYTES = 64 * MIB
const MAX_REFERENCED_SUBJECTS = 100_000
const MAX_VERSIONS = 10_000

export interface CachedVersion extends Version {
  /** True if its record has the property `ottla.enforce`. */
  readonly hasEnforceProperty: boolean
  /** An estimate of its memory. */
  readonly bytes: number
}

/** null if brokers check nothing. */
export function ruleOf(version: CachedVersion | undefined): 'id' | 'value' | null {
  const level = version?.hasEnforceProperty === true ? version.metadata?.properties?.['ottla.enforce'] : null
  return level === 'id' || level === 'value' ? level : null
}

interface RequiredSubject {
  bytes: number
  /** The live versions that could not be kept. */
  readonly lost: Set<number>
}

export class RuleState {
  /** The versions are in no order. */
  readonly subjects: Map<string, Map<number, CachedVersion>> = new Map()
  /** The subjects of topics that have had a rule. */
  readonly enforced: Set<string> = new Set()
  readonly #required = new Map<string, RequiredSubject>()
  readonly #onChange: (subject: string) => void
  #requiredBytes = 0
  #otherBytes = 0
  #hasSkipped = false
  #needsReplay = false

  /** The subjects that `previous` required are kept from their first record on. */
  constructor(onChange: (subject: string) => void, previous?: RuleState) {
    this.#onChange = onChange
    if (previous !== undefined) for (const subject of previous.#required.keys()) this.#require(subject)
  }

  /** True if versions may have been skipped before their subject became required. */
  get needsReplay(): boolean {
    return this.#needsReplay
  }

  /** The newest live version of an enforced subject that could not be kept, or 0. */
  lastLostVersion(subject: string): number {
    const lost = this.enforced.has(subject) ? this.#required.get(subject)!.lost : []
    return [...lost].reduce((last, one) => Math.max(last, one), 0)
  }

  /** Throws an error for a record that is damaged, or that displaces a required version. */
  apply(keyText: string, valueText: string | null, timestamp: number): void {
    if (Buffer.byteLength(keyText) > MAX_KEY_LENGTH) throw new Error('its key is too large, so this broker ignores it')
    const key = JSON.parse(keyText) as unknown
    if (!isObject(key) || typeof key['subject'] !== 'string') return
    const { subject, keytype } = key
    if (keytype === 'SCHEMA') {
      const version = Number(key['version'])
      if (valueText === null) this.#remove(subject, version)
      else this.#put(subject, version, valueText, timestamp)
    } else if (keytype === 'DELETE_SUBJECT' && valueText !== null)
      this.#softDelete(subject, Number(objectOf(valueText)['version']))
  }

  #softDelete(subject: string, last: number): void {
    const versions = this.subjects.get(subject)
    for (const [number, one] of versions ?? []) {
      if (number <= last && !one.deleted) versions!.set(number, { ...one, deleted: true })
    }
    const lost = this.#required.get(subject)?.lost
    for (const number of lost ?? []) if (number <= last) lost!.delete(number)
    this.#onChange(subject)
  }

  #put(subject: string, version: number, text: string, timestamp: number): void {
    this.#remove(subject, version)
    let parsed: CachedVersion
    try {
      parsed = parseVersion(subject, version, text, timestamp)
    } catch (error) {
      if (text.includes(MARKER)) this.#enforce(subject)
      this.#required.get(subject)?.lost.add(version)
      throw error
    }
    if (ruleOf(parsed) !== null) this.#enforce(subject)
    const versions = this.subjects.get(subject) ?? new Map<number, CachedVersion>()
    const isRequired = this.#required.has(subject)
    if (!isRequired && (this.#otherBytes + parsed.bytes > MAX_OTHER_BYTES || versions.size >= MAX_VERSIONS)) {
      this.#hasSkipped = true
      return
    }
    this.subjects.set(subject, versions.set(version, parsed))
    this.#charge(subject, parsed.bytes)
    if (!isRequired) return
    for (const name of this.#referencesOf(parsed)) this.#require(name)
    if (versions.size > MAX_VERSIONS) this.#evictOldest(subject)
    this.#shrink()
  }

  #remove(subject: string, version: number): void {
    const versions = this.subjects.get(subject)
    this.#charge(subject, -(versions?.get(version)?.bytes ?? 0))
    versions?.delete(version)
    if (versions?.size === 0) this.subjects.delete(subject)
    this.#required.get(subject)?.lost.delete(version)
    this.#onChange(subject)
  }

  #charge(subject: string, bytes: number): void {
    const required = this.#required.get(subject)
    if (required === undefined) this.#otherBytes += bytes
    else {
      required.bytes += bytes
      this.#requiredBytes += bytes
    }
  }

  #enforce(subject: string): void {
    if (topicOf(subject) === null) return
    this.enforced.add(subject)
    this.#require(subject)
  }

  #require(root: string): void {
    const pending = new Set([root])
    for (const subject of pending) {
      if (this.#required.has(subject)) continue
      this.#required.set(subject, { bytes: 0, lost: new Set() })
      this.#needsReplay ||= this.#hasSkipped
      for (const version of this.subjects.get(subject)?.values() ?? []) {
        this.#otherBytes -= version.bytes
        this.#charge(subject, version.bytes)
        for (const name of this.#referencesOf(version)) pending.add(name)
      }
    }
  }

  #referencesOf({ subject, references }: Version): string[] {
    if (this.#required.size >= MAX_REFERENCED_SUBJECTS) return []
    return references.map((one) => qualifySubject(parseSubject(subject).context, one.subject))
  }

  /** The largest subject pays, so a subject within its equal share of the budget never loses a version. */
  #shrink(): void {
    const shrunk = new Set<string>()
    while (this.#requiredBytes > MAX_REQUIRED_BYTES) {
      const [largest] = [...this.#required].reduce((one, other) => (other[1].bytes > one[1].bytes ? other : one))
      this.#evictOldest(largest)
      shrunk.add(largest)
    }
    if (shrunk.size === 0) return
    throw new Error(
      `this broker has no room for the oldest versions of ${[...shrunk].join(', ')}, and refuses their records. Delete schemas permanently`,
    )
  }

  /** Evicts a tenth of the versions, which amortizes the sort. */
  #evictOldest(subject: string): void {
    const versions = [...this.subjects.get(subject)!.values()].sort((a, b) => a.version - b.version)
    for (const { version, deleted } of versions.slice(0, Math.ceil(versions.length / 10))) {
      this.#remove(subject, version)
      if (!deleted) this.#required.get(subject)!.lost.add(version)
    }
  }
}

function parseVersion(subject: string, version: number, text: string, timestamp: number): CachedVersion {
  const value = objectOf(text)
  const content = contentOf(value)
  const stored = { subject, version, id: Number(value['id']), deleted: value['deleted'] === true, timestamp }
  return {
    ...content,
    ...stored,
    guid: guidOf(content),
    hasEnforceProperty: text.includes(MARKER),
    bytes: estimateMemory(subject, text),
  }
}

function objectOf(text: string): Parameters<typeof contentOf>[0] {
  if (text.length > MAX_VALUE_LENGTH) throw new Error('it is too large for this broker')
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
