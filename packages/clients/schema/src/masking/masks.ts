/** Looks up the tags that apply to a record. Used by every component that displays records. */

import { LruCache, readFailureCause } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import { isTopicSubject } from '../contract/subjects.ts'
import { SchemaError } from '../format.ts'
import { type SchemaName, schemaKey } from '../serde/frame.ts'
import type { KnownSchema, RegistryClient } from '../serde/registry-client.ts'
import type { RegistryResponses } from '../serde/registry-responses.ts'
import { Mask } from './mask.ts'

/** Where a key or value comes from. */
export interface MaskSource {
  /** The topic of the record, and for a dead letter also the original one. */
  readonly topics: readonly string[]
  readonly part: 'key' | 'value'
  /** The writer schema. null if there is none or the lookup failed. */
  readonly schema: SchemaName | null
  /**
   * All subjects, if the cluster has listed them in place of a registry. A schemaless record whose topics have none
   * needs no request.
   */
  readonly declaredSubjects?: ReadonlySet<string> | null | undefined
}

interface Entry {
  mask: Mask | null
  until: number
  /** True if the last lookup failed slowly, in which case callers do not await the next one. */
  isUnresponsive: boolean
  refreshing: Promise<Mask> | null
  versions: readonly KnownSchema[]
}

/** The delay before a new tag takes effect. */
const CACHE_TTL_MS = 2000
const UNRESPONSIVE_AFTER_MS = 5000
const MAX_ENTRIES = 1000
const MAX_SUBJECTS = 200
const MAX_VERSIONS = 1000
const EMPTY_MASK = new Mask([])

export class Masks {
  readonly #client: RegistryClient
  readonly #now: () => number
  readonly #entries = new LruCache<string, Entry>({ maxSize: MAX_ENTRIES })
  readonly #subjects = new LruCache<string, { readonly state: string; readonly versions: readonly KnownSchema[] }>({
    maxSize: MAX_ENTRIES,
  })
  /** Consecutive records usually have the same source, and building its key costs more than comparing it. */
  readonly #last: Partial<Record<MaskSource['part'], { readonly source: MaskSource; readonly entry: Entry }>> = {}
  #hasResponded = false

  /** `now` is a monotonic time in ms. */
  constructor(client: RegistryClient, now: () => number) {
    this.#client = client
    this.#now = now
  }

  /** The result of `of`, if it is available synchronously. */
  cached(source: MaskSource): Mask | null {
    if (!this.#hasResponded && hasNoSubject(source)) return EMPTY_MASK
    const last = this.#last[source.part]
    if (last !== undefined && isSameSource(last.source, source) && this.#now() < last.entry.until) {
      return last.entry.mask
    }
    const entry = this.#entries.get(keyOf(source))
    if (entry !== undefined) this.#last[source.part] = { source, entry }
    if (entry === undefined || this.#now() < entry.until) return entry?.mask ?? null
    if (!entry.isUnresponsive) return null
    void this.#refresh(entry, source)
    return entry.mask
  }

  /**
   * The tags of all versions of the topics' subjects, and of the subjects that own the writer schema. Does not
   * reject. If the registry fails, the last result stays. Without one, the mask hides everything.
   */
  async of(source: MaskSource): Promise<Mask> {
    const cached = this.cached(source)
    if (cached !== null) return cached
    const key = keyOf(source)
    const entry = this.#entries.get(key) ?? {
      mask: null,
      until: 0,
      isUnresponsive: false,
      refreshing: null,
      versions: [],
    }
    this.#entries.set(key, entry)
    return await this.#refresh(entry, source)
  }

  #refresh(entry: Entry, source: MaskSource): Promise<Mask> {
    entry.refreshing ??= (async () => {
      const startedAt = this.#now()
      try {
        const { own, referred } = await this.#versionsFor(source)
        const all = [...own, ...referred]
        const isSame =
          all.length === entry.versions.length && all.every((version, index) => version === entry.versions[index])
        if (!isSame || entry.mask === null || entry.mask.problem !== null) entry.mask = new Mask(own, referred)
        entry.versions = all
        entry.isUnresponsive = false
      } catch (error) {
        entry.isUnresponsive = this.#now() - startedAt >= UNRESPONSIVE_AFTER_MS
        // Unlike a failed request, an unusable version does not go away, so the last result would miss all later tags.
        const isUnusable = !(error instanceof SchemaError) || error.code !== 'REGISTRY_FAILED'
        if (entry.mask === null || isUnusable) {
          entry.mask = new Mask([], [], (error as Error).message, readFailureCause(error) === 'outage')
        }
      }
      entry.until = entry.isUnresponsive ? 0 : this.#now() + CACHE_TTL_MS
      entry.refreshing = null
      return entry.mask
    })()
    return entry.refreshing
  }

  async #versionsFor({ topics, part, schema }: MaskSource): Promise<Record<'own' | 'referred', KnownSchema[]>> {
    const names = new Set(topics.map((topic) => `${topic}-${part}`))
    const own = schema === null ? [] : [await this.#client.schema(schema)]
    if (schema !== null) {
      for (const subject of await this.#subjectsOf(schema)) names.add(subject)
    }
    const ownCount = names.size
    const referred: KnownSchema[] = []
    const follow = (versions: readonly KnownSchema[]): void => {
      for (const { references = [] } of versions) {
        for (const { subject } of references) names.add(subject)
      }
    }
    follow(own)
    let at = 0
    for (const subject of names) {
      if (at === MAX_SUBJECTS) {
        throw new SchemaError(
          'TOO_COMPLEX',
          `cannot determine the tagged fields: more than ${MAX_SUBJECTS} subjects use this schema`,
        )
      }
      const versions = await this.#versionsOf(subject)
      pushAll(at++ < ownCount ? own : referred, versions)
      follow(versions)
    }
    return { own, referred }
  }

  /**
   * The subjects with this schema that belong to the registry's owner, or else its only subject, from which the record
   * must originate. Among several topics none counts, because any topic's owner can register the schema and tag a later
   * version. Only users who may read all subjects get a list with more than one.
   */
  async #subjectsOf(schema: SchemaName): Promise<string[]> {
    const ids = 'id' in schema ? [schema] : await this.#list('contextIds', `/schemas/guids/${schema.guid}/ids`, 403)
    const lists = await Promise.all(
      ids.map(({ id }) => this.#list('subjects', `/schemas/ids/${id}/subjects?deleted=true`, 403)),
    )
    const subjects = lists.flat()
    return subjects.length === 1 ? subjects : subjects.filter((subject) => !isTopicSubject(subject))
  }

  async #versionsOf(subject: string): Promise<readonly KnownSchema[]> {
    const path = `/subjects/${encodeURIComponent(subject)}/versions`
    const numbers = await this.#list('numbers', path)
    this.#hasResponded = true
    if (numbers.length === 0) return []
    if (numbers.length > MAX_VERSIONS) {
      throw new SchemaError(
        'TOO_COMPLEX',
        `cannot determine the tagged fields: ${subject} has more than ${MAX_VERSIONS} versions`,
      )
    }
    const idOf = async (version: number): Promise<number> =>
      (await this.#client.request('registered', 'GET', `${path}/${version}`)).id
    // After a permanent deletion, the same numbers can have other schemas.
    const state = `${numbers.join()} ${await idOf(numbers.at(-1)!)}`
    const known = this.#subjects.get(subject)
    if (known?.state === state) return known.versions
    const versions: KnownSchema[] = []
    for (const number of numbers) versions.push(await this.#client.byId(await idOf(number), subject))
    this.#subjects.set(subject, { state, versions })
    return versions
  }

  /** Treats 404 and `ignoredStatus` as an empty list. */
  async #list<Kind extends 'contextIds' | 'subjects' | 'numbers'>(
    expected: Kind,
    path: string,
    ignoredStatus = 404,
  ): Promise<RegistryResponses[Kind] | never[]> {
    return await this.#client.request(expected, 'GET', path).catch((error: unknown) => {
      if (error instanceof SchemaError && (error.status === 404 || error.status === ignoredStatus)) return []
      throw error
    })
  }
}

function hasNoSubject({ topics, part, schema, declaredSubjects: subjects = null }: MaskSource): boolean {
  if (schema !== null || subjects === null) return false
  return subjects.size === 0 || !topics.some((topic) => subjects.has(`${topic}-${part}`))
}

function isSameSource({ topics, schema }: MaskSource, other: MaskSource): boolean {
  return (
    (schema && schemaKey(schema)) === (other.schema && schemaKey(other.schema)) &&
    topics.length === other.topics.length &&
    topics.every((topic, index) => topic === other.topics[index])
  )
}

function keyOf({ topics, part, schema }: MaskSource): string {
  return `${part} ${schema === null ? '' : schemaKey(schema)} ${topics.join(' ')}`
}
