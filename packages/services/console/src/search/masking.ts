/** Masks the classified fields of a record before a filter, a column or a page sees it. */

import { parseJson, type RegistryConnection } from '@ottla/base'
import { originOf, quotesRecord } from '@ottla/client/dead-letter-headers'
import type * as Library from '@ottla/schema'
import type { Mask, MaskSource, Masks } from '@ottla/schema'
import { detectSchema, isLikelySchema } from '@ottla/schema/frame'
import type { CandidateRecord } from '../filter/fields.ts'
import { checkJson } from '../filter/too-large.ts'
import type { SchemaText } from '../record-types.ts'
import { registryConnection, type ServiceAddress } from '../service-address.ts'
import { MAX_HEADERS, type ReadRecord } from './each-record.ts'
import { isUndecoded, type SchemaTexts, type Shown, schemaHeader, type UndecodedReason } from './schema-texts.ts'

/** The timeout for each tag lookup. */
const TIMEOUT_MS = 8000
/** Producers can forge headers and ids, so the number of registry lookups is bounded. */
const MAX_SOURCES = 100
const NO_REGISTRY: RegistryConnection = {
  url: 'an unknown address',
  request: () => Promise.reject(new Error('start the console with --registry NAME=URL')),
}

/** A key or value whose bytes must not be shown. */
export interface MaskedPart {
  readonly bytes: Buffer
  readonly decoded: SchemaText | null
  /** The mask that has produced `decoded`. */
  readonly shown?: Shown
  /** Why the whole key or value is masked. */
  readonly undecoded: UndecodedReason | null
}

/** A null key or value has no classified fields, and is shown unchanged. */
export interface MaskedRecord {
  readonly key: MaskedPart | null
  readonly value: MaskedPart | null
  readonly headers: CandidateRecord['headers']
}

export interface MaskJob extends Pick<MaskSource, 'declaredSubjects'> {
  readonly topic: string
  /** Reveals classified fields. */
  readonly isUnmasked?: boolean
}

export interface MaskTools {
  readonly library: typeof Library
  readonly masks: Masks
  readonly hasRegistry: boolean
}

/** Without a registry, only a topic that has a subject anyway can have tags. */
export function needsMasks({ topic, isUnmasked, declaredSubjects }: MaskJob, hasRegistry: boolean): boolean {
  const mayExist = (part: string): boolean => declaredSubjects?.has(`${topic}-${part}`) !== false
  return isUnmasked !== true && (hasRegistry || mayExist('key') || mayExist('value'))
}

export async function loadMaskTools(registry: ServiceAddress | null): Promise<MaskTools> {
  const library = await import('@ottla/schema')
  const connection = registry === null ? NO_REGISTRY : registryConnection(registry, TIMEOUT_MS)
  const masks = new library.Masks(new library.RegistryClient(connection), () => performance.now())
  return { library, masks, hasRegistry: registry !== null }
}

/** The masks of one job. As with `SchemaTexts`, the first pass discovers what must be loaded. */
export class Masking {
  /** Set once a key or value was masked only because the registry could not tell its tags. */
  failure: string | null = null
  readonly #tools: MaskTools
  readonly #texts: SchemaTexts
  readonly #job: MaskJob
  /** null: not loaded yet. */
  readonly #masks = new Map<string, { readonly source: MaskSource; mask: Mask | null }>()

  constructor(tools: MaskTools, texts: SchemaTexts, job: MaskJob) {
    this.#tools = tools
    this.#texts = texts
    this.#job = job
  }

  /** Resolves to true if another pass would reveal more. */
  async load(): Promise<boolean> {
    const missing = [...this.#masks.values()].filter(({ mask }) => mask === null)
    await Promise.all(
      missing.map(async (entry) => {
        entry.mask = await this.#tools.masks.of(entry.source)
      }),
    )
    return missing.length > 0
  }

  /** Returns null if no tag applies to the record. */
  of(record: ReadRecord): MaskedRecord | null {
    const origin = record.headers.length === 0 ? null : originOf(record.headers)
    const key = this.#maskPart(record, 'key', origin)
    const value = this.#maskPart(record, 'value', origin)
    if (key === null && value === null) return null
    const masked = Buffer.from(this.#tools.library.MASKED)
    return {
      key,
      value,
      headers: record.headers.map((header) => (quotesRecord(header) ? { ...header, value: masked } : header)),
    }
  }

  #maskPart(record: ReadRecord, part: 'key' | 'value', origin: string | null): MaskedPart | null {
    const bytes = record[part]
    if (bytes === null) return null
    // The unread headers may name a schema or an original topic with tags.
    if (record.headerCount > MAX_HEADERS) return this.#maskEntirely(part, 'the record has too many headers')
    const header = schemaHeader(record.headers, part)
    const named = detectSchema(bytes, header)
    const known = named === null ? null : this.#texts.schemaOf(named, part === 'key')
    const mask = this.#maskOf(part, origin, named !== null && typeof known === 'object' && known ? named : null)
    if (mask === null) return this.#maskEntirely(part, 'these records refer to too many schemas and topics')
    if (mask.problem !== null) {
      if (this.#tools.hasRegistry) this.failure = mask.problem
      return this.#maskEntirely(part, `its tags are not known: ${mask.problem}`)
    }
    // The schema may have tags that the topic does not have.
    if (typeof known === 'string' && isLikelySchema(named!)) {
      return {
        ...this.#maskEntirely(part, known),
        undecoded: this.#texts.read(bytes, header, part === 'key') as UndecodedReason,
      }
    }
    if (!mask.isNeeded) return null
    const shown: Shown = (value, by) => mask.apply(value, by)
    const decoded = named && this.#texts.read(bytes, header, part === 'key', shown)
    if (decoded !== null && !isUndecoded(decoded)) {
      return { bytes: Buffer.from(decoded.text), decoded, shown, undecoded: null }
    }
    // The reason may quote the bytes.
    const text = named === null ? this.#plainText(bytes, mask) : null
    if (text === null) return this.#maskEntirely(part, 'it may have tagged fields, and cannot be decoded')
    return { bytes: Buffer.from(text), decoded: null, undecoded: null }
  }

  #plainText(bytes: Buffer, mask: Mask): string | null {
    try {
      checkJson(bytes)
      return this.#tools.library.readableText(mask.apply(parseJson(bytes.toString()), null))
    } catch {
      return null
    }
  }

  #maskEntirely(part: 'key' | 'value', reason: string): MaskedPart {
    const bytes = Buffer.from(this.#tools.library.MASKED)
    const problem = `The whole ${part} is masked, because ${reason}.`
    return { bytes, decoded: null, undecoded: { problem, replacesRecord: false } }
  }

  #maskOf(part: 'key' | 'value', origin: string | null, named: Library.SchemaPayload | null): Mask | null {
    const schema = named?.frame.schema ?? null
    const key = schema === null && origin === null ? part : JSON.stringify([part, origin, schema])
    const known = this.#masks.get(key)
    if (known !== undefined) return known.mask
    if (this.#masks.size >= MAX_SOURCES) return null
    const { topic, declaredSubjects } = this.#job
    const source = { topics: origin === null ? [topic] : [topic, origin], part, schema, declaredSubjects }
    const mask = this.#tools.masks.cached(source)
    this.#masks.set(key, { source, mask })
    return mask
  }
}

/** The record as a filter may see it. */
export function withMasks<T extends CandidateRecord>(record: T, { key, value, headers }: MaskedRecord): T {
  return { ...record, key: key?.bytes ?? record.key, value: value?.bytes ?? record.value, headers }
}
