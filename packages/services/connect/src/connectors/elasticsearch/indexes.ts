/** Creates indexes, and extends their mappings. */
import * as v from 'valibot'
import type { SinkContext, SinkRecord, TargetState } from '../../connector.ts'
import type { Schema } from '../../data/schema.ts'
import { DataError, RetriableError } from '../../errors.ts'
import { requireSuccess, type SearchClient } from './client.ts'
import type { SearchConfig } from './config.ts'
import { indexNameOf } from './document.ts'
import { isMappedForOtherKind, mappingOf } from './mapping.ts'
import { indexProgress } from './progress.ts'
import { retainDocuments } from './retain-documents.ts'

const FORBIDDEN = 403
const NOT_FOUND = 404
const CLAIM_FIELD = 'ottla_copy_of'
const Acknowledged = v.object({ acknowledged: v.boolean() })
const ShardResult = v.object({ _shards: v.object({ failed: v.number() }), count: v.optional(v.number()) })
const FieldMapping = v.looseObject({ type: v.optional(v.string()) })
const MappingsByIndex = v.record(
  v.string(),
  v.object({
    mappings: v.object({
      _meta: v.optional(v.record(v.string(), v.unknown())),
      properties: v.optional(v.record(v.string(), FieldMapping)),
    }),
  }),
)

export class Indexes {
  readonly #client: SearchClient
  readonly #config: SearchConfig
  readonly #checkTarget: SinkContext<never>['checkTarget']
  /** The fields that are known to be mapped, with their types, for each topic whose index exists. */
  readonly #fieldsByTopic = new Map<string, Set<string>>()

  constructor(client: SearchClient, config: SearchConfig, checkTarget?: SinkContext<never>['checkTarget']) {
    this.#client = client
    this.#config = config
    this.#checkTarget = checkTarget
  }

  /** Call before writing to a table's copy, because a bulk request would silently recreate a dropped index. */
  async checkCopy(topic: string): Promise<void> {
    const config = this.#config
    await this.#checkTarget?.({
      name: `index ${indexNameOf(config, topic)}`,
      topic,
      mayOmitRows: config['drop.invalid.message'] || config['behavior.on.malformed.documents'].toUpperCase() !== 'FAIL',
      // The server remembers the versions of deleted documents for a while.
      ignoresReplay: true,
      inspect: async () => {
        const state = await this.#inspect(topic)
        if (state === 'missing') this.#fieldsByTopic.delete(topic)
        return state
      },
      claim: {
        read: async () => ((await this.#readMetadata(topic))[CLAIM_FIELD] as string | undefined) ?? null,
        write: async (claim) => {
          const body = JSON.stringify({ _meta: { ...(await this.#readMetadata(topic)), [CLAIM_FIELD]: claim } })
          await this.#client.request('PUT', `${this.#pathOf(topic)}/_mapping`, body, (response) =>
            requireSuccess(response, `claim the index for ${topic}`).json(Acknowledged),
          )
        },
      },
      progress: indexProgress(this.#client, this.#pathOf(topic)),
      retainOnly: async (read) => {
        await this.#askShards(topic, '_refresh')
        await retainDocuments(this.#client, config, this.#pathOf(topic), read)
      },
    })
  }

  async #inspect(topic: string): Promise<TargetState> {
    const count = async (): Promise<TargetState> => {
      const result = await this.#askShards(topic, '_count?terminate_after=1')
      if (result === null) return 'missing'
      return result.count === 0 ? 'empty' : 'populated'
    }
    const state = await count()
    if (state !== 'empty') return state
    // Recent writes are invisible until a refresh.
    await this.#askShards(topic, '_refresh')
    return await count()
  }

  /** Empty if the index does not exist, or the user may not see its mapping. */
  #readMetadata(topic: string): Promise<Readonly<Record<string, unknown>>> {
    return this.#client.request('GET', `${this.#pathOf(topic)}/_mapping`, null, (response) => {
      if (response.status === NOT_FOUND || response.status === FORBIDDEN) return {}
      const indexes = requireSuccess(response, `read the mapping for ${topic}`).json(MappingsByIndex)
      return Object.values(indexes)[0]?.mappings._meta ?? {}
    })
  }

  /** Resolves to null if the index does not exist. */
  #askShards(topic: string, endpoint: string): Promise<v.InferOutput<typeof ShardResult> | null> {
    return this.#client.request('GET', `${this.#pathOf(topic)}/${endpoint}`, null, (response) => {
      if (response.status === NOT_FOUND) return null
      const result = requireSuccess(response, `check whether the index for ${topic} is empty`).json(ShardResult)
      if (result._shards.failed > 0) throw new RetriableError(`some shards of the index for ${topic} are unavailable`)
      return result
    })
  }

  /** Throws a DataError if a field of a table's copy has changed its kind. */
  async prepare({ topic, valueSchema }: SinkRecord): Promise<void> {
    const config = this.#config
    const ignoresSchema = config['schema.ignore'] || config['topic.schema.ignore'].includes(topic)
    const schema = valueSchema?.type === 'struct' && !ignoresSchema ? valueSchema : null
    if (!this.#fieldsByTopic.has(topic)) {
      await this.#createIfMissing(topic, schema)
      this.#fieldsByTopic.set(topic, new Set())
    }
    const mapped = this.#fieldsByTopic.get(topic)!
    if (schema === null || !config['ottla.evolve.mapping']) return
    const fields = schema.fields!.map((field) => `${field.name} ${typeNameOf(field.schema)}`)
    if (fields.every((field) => mapped.has(field))) return
    // The index may have been deleted, so a retry checks that first.
    this.#fieldsByTopic.delete(topic)
    await this.#addFields(topic, schema)
    this.#fieldsByTopic.set(topic, mapped.union(new Set(fields)))
  }

  async #exists(topic: string): Promise<boolean> {
    const status = await this.#client.request('HEAD', this.#pathOf(topic), null, (response) => {
      // Mistaking a login page for the index would leave it without its mapping.
      const isWebPage = response.ok && response.headers['content-type']?.startsWith('text/html')
      if (isWebPage) throw response.invalid('the response is a web page')
      return response.status
    })
    return status !== NOT_FOUND
  }

  async #createIfMissing(topic: string, schema: Schema | null): Promise<void> {
    if (await this.#exists(topic)) return
    // An evolving mapping is added afterwards, so that index templates take precedence.
    const isMapped = schema !== null && !this.#config['ottla.evolve.mapping']
    const body = isMapped ? JSON.stringify({ mappings: mappingOf(schema, false) }) : null
    await this.#client.request('PUT', this.#pathOf(topic), body, (response) => {
      // Another task may have created it meanwhile.
      if (response.text.includes('resource_already_exists')) return
      requireSuccess(response, `create the index for ${topic}`).json(Acknowledged)
    })
  }

  /** Dynamic mapping would guess from the first value, and then reject text in a field that began like a date. */
  async #addFields(topic: string, schema: Schema): Promise<void> {
    const path = `${this.#pathOf(topic)}/_mapping`
    const indexes = await this.#client.request('GET', path, null, (response) =>
      requireSuccess(response, `read the mapping for ${topic}`).json(MappingsByIndex),
    )
    const existing = new Map(
      Object.values(indexes).flatMap(({ mappings }) => Object.entries(mappings.properties ?? {})),
    )
    for (const field of this.#checkTarget === undefined ? [] : schema.fields!) {
      const mapping = existing.get(field.name)
      // The server would coerce many values, and then sort 10 before 9, or leave them unindexed.
      if (mapping !== undefined && isMappedForOtherKind(mapping, field.schema)) {
        throw new DataError(
          `field ${field.name} of index ${indexNameOf(this.#config, topic)} is mapped as ${mapping.type}, but the topic has ${typeNameOf(field.schema)}`,
        )
      }
    }
    const fields = schema.fields!.filter(({ name }) => !existing.has(name))
    if (fields.length === 0) return
    await this.#client.request('PUT', path, JSON.stringify(mappingOf({ ...schema, fields }, true)), (response) =>
      requireSuccess(response, `extend the mapping for ${topic}`).json(Acknowledged),
    )
  }

  #pathOf(topic: string): string {
    return `/${encodeURIComponent(indexNameOf(this.#config, topic))}`
  }
}

function typeNameOf(schema: Schema): string {
  return schema.items === undefined ? (schema.name ?? schema.type) : typeNameOf(schema.items)
}
