/**
 * A broker's view of `_schemas`: only the versions, within a memory budget. The topic may exceed the available memory,
 * which would otherwise cause a crash loop.
 *
 * A subject is required if it has had a rule, or if a required subject refers to it. Other subjects are cached in a
 * separate budget, so a user who cannot enable enforcement cannot displace anything that enforcement needs.
 */
import { checkJsonSize } from '@ottla/base'
import { isObject } from '@ottla/schema'
import { ENFORCEMENT_MARKER, MAX_KEY_LENGTH, topicOf } from './enforcement.ts'
import type { Version } from './entities.ts'
import { guidOf } from './guid.ts'
import { contentOf } from './state.ts'
import { parseSubject, qualifySubject } from './subject-name.ts'

const MIB = 1024 * 1024
/** Registries accept schemas of about 1 MB. */
const MAX_VALUE_LENGTH = 2 * MIB
const MAX_REQUIRED_BYTES = 128 * MIB
const MAX_OTHER_BYTES = 64 * MIB
/** Once all enforced subjects together have this many dependencies, each gets only its guaranteed number. */
const MAX_DEPENDENCIES = 100_000
const GUARANTEED_DEPENDENCIES = 100
const MAX_VERSIONS = 10_000

export interface CachedVersion extends Version {
  /** True if its record has the property `ottla.enforce`. */
  readonly hasEnforceProperty: boolean
  /** An estimate of its memory. */
  readonly bytes: number
}

/** null if brokers check nothing. */
export function enforcementLevelOf(version: CachedVersion | undefined): 'id' | 'value' | null {
  const level = version?.hasEnforceProperty === true ? version.metadata?.properties?.['ottla.enforce'] : null
  return level === 'id' || level === 'value' ? level : null
}

interface RequiredSubject {
  bytes: number
  /** The enforced subjects that need this one, each of which is charged for all of it. */
  readonly roots: Set<string>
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
  readonly #dependencyCounts = new Map<string, number>()
  #totalDependencies = 0
  #requiredBytes = 0
  #otherBytes = 0
  #hasSkipped = false
  #needsReplay = false

  /** The subjects that `previous` required are kept from their first record on. */
  constructor(onChange: (subject: string) => void, previous?: RuleState) {
    this.#onChange = onChange
    if (previous === undefined) return
    for (const [subject, { roots }] of previous.#required) {
      for (const root of roots) this.#require(root, [subject])
    }
  }

  /** True if versions may have been skipped before their subject became required. */
  get needsReplay(): boolean {
    return this.#needsReplay
  }

  /** The newest live version of an enforced subject that could not be kept, or 0. */
  lastLostVersion(subject: string): number {
    const lost = this.enforced.has(subject) ? this.#required.get(subject)!.lost : []
    return [...lost].reduce((last, version) => Math.max(last, version), 0)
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
    } else if (keytype === 'DELETE_SUBJECT' && valueText !== null) {
      this.#softDelete(subject, Number(parseObject(valueText)['version']))
    }
  }

  #softDelete(subject: string, last: number): void {
    const versions = this.subjects.get(subject)
    for (const [number, version] of versions ?? []) {
      if (number <= last && !version.deleted) versions!.set(number, { ...version, deleted: true })
    }
    const lost = this.#required.get(subject)?.lost
    for (const number of lost ?? []) {
      if (number <= last) lost!.delete(number)
    }
    this.#onChange(subject)
  }

  #put(subject: string, version: number, text: string, timestamp: number): void {
    this.#remove(subject, version)
    let parsed: CachedVersion
    try {
      parsed = parseVersion(subject, version, text, timestamp)
    } catch (error) {
      if (text.includes(ENFORCEMENT_MARKER)) this.#enforce(subject)
      this.#required.get(subject)?.lost.add(version)
      throw error
    }
    if (enforcementLevelOf(parsed) !== null) this.#enforce(subject)
    const versions = this.subjects.get(subject) ?? new Map<number, CachedVersion>()
    const isRequired = this.#required.has(subject)
    if (!isRequired && (this.#otherBytes + parsed.bytes > MAX_OTHER_BYTES || versions.size >= MAX_VERSIONS)) {
      this.#hasSkipped = true
      return
    }
    this.subjects.set(subject, versions.set(version, parsed))
    this.#charge(subject, parsed.bytes)
    if (!isRequired) return
    const references = referencesOf(parsed)
    for (const root of this.#required.get(subject)!.roots) this.#require(root, references)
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
    if (required === undefined) {
      this.#otherBytes += bytes
    } else {
      required.bytes += bytes
      this.#requiredBytes += bytes
    }
  }

  #enforce(subject: string): void {
    if (topicOf(subject) === null) return
    this.enforced.add(subject)
    this.#require(subject, [subject])
  }

  #require(root: string, subjects: readonly string[]): void {
    const pending = new Set(subjects)
    for (const subject of pending) {
      if (this.#required.get(subject)?.roots.has(root) === true) continue
      if (subject !== root && !this.#admitDependency(root)) return
      const { roots } = this.#required.get(subject) ?? this.#promote(subject)
      roots.add(root)
      for (const version of this.subjects.get(subject)?.values() ?? []) {
        for (const name of referencesOf(version)) pending.add(name)
      }
    }
  }

  #admitDependency(root: string): boolean {
    const count = this.#dependencyCounts.get(root) ?? 0
    if (count >= GUARANTEED_DEPENDENCIES && this.#totalDependencies >= MAX_DEPENDENCIES) return false
    this.#dependencyCounts.set(root, count + 1)
    this.#totalDependencies++
    return true
  }

  /** Moves a subject to the budget of required subjects. */
  #promote(subject: string): RequiredSubject {
    const required: RequiredSubject = { bytes: 0, roots: new Set(), lost: new Set() }
    this.#required.set(subject, required)
    this.#needsReplay ||= this.#hasSkipped
    for (const { bytes } of this.subjects.get(subject)?.values() ?? []) {
      this.#otherBytes -= bytes
      this.#charge(subject, bytes)
    }
    return required
  }

  /**
   * A subject ranks by the smallest enforced subject that needs it, counting references. So one that stays within its
   * equal share of the budget loses nothing, whoever else refers to the same subjects.
   */
  #evictionOrder(): string[] {
    const totals = new Map<string, number>()
    for (const { bytes, roots } of this.#required.values()) {
      for (const root of roots) totals.set(root, (totals.get(root) ?? 0) + bytes)
    }
    return Array.from(this.#required, ([subject, { bytes, roots }]) => ({
      subject,
      bytes,
      rank: [...roots].reduce((least, root) => Math.min(least, totals.get(root)!), Infinity),
    }))
      .sort((a, b) => b.rank - a.rank || b.bytes - a.bytes)
      .map(({ subject }) => subject)
  }

  #shrink(): void {
    if (this.#requiredBytes <= MAX_REQUIRED_BYTES) return
    const shrunk = new Set<string>()
    for (const subject of this.#evictionOrder()) {
      while (this.#requiredBytes > MAX_REQUIRED_BYTES && this.subjects.has(subject)) {
        this.#evictOldest(subject)
        shrunk.add(subject)
      }
    }
    throw new Error(
      `this broker has insufficient memory for the oldest versions of ${[...shrunk].join(', ')}, and rejects their records. Delete schemas permanently`,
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

function referencesOf({ subject, references }: Version): string[] {
  return references.map((reference) => qualifySubject(parseSubject(subject).context, reference.subject))
}

function parseVersion(subject: string, version: number, text: string, timestamp: number): CachedVersion {
  const value = parseObject(text)
  const content = contentOf(value)
  const stored = { subject, version, id: Number(value['id']), deleted: value['deleted'] === true, timestamp }
  return {
    ...content,
    ...stored,
    guid: guidOf(content),
    hasEnforceProperty: text.includes(ENFORCEMENT_MARKER),
    bytes: estimateMemory(subject, text),
  }
}

function parseObject(text: string): Parameters<typeof contentOf>[0] {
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
