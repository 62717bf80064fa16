/**
 * The reviews of the demo shop have an Avro schema in two versions. This part runs only if a schema registry responds.
 */
import { type Clock, type Logger, sleep } from '@ottla/base'
import { type Admin, type Producer, partial } from '@ottla/client'
import { bytesToSend, encodeJsonText, RegistryClient, type SchemaError } from '@ottla/schema'
import { REGISTRY_TIMEOUT_MS } from '../schemas/timeout.ts'
import { registryConnection, type ServiceAddress } from '../service-address.ts'
import { PRODUCTS } from './names.ts'

const TOPIC = 'demo-reviews'
const SUBJECT = `${TOPIC}-value`
/** The `doc` of the schema. The demo deletes only a subject that has it. */
const SCHEMA_DOC = 'A review in the demo shop of Ottla'
const NOT_FOUND = 404

const V1_FIELDS = [
  { name: 'customer_id', type: 'string' },
  { name: 'product', type: 'string' },
  { name: 'stars', type: 'int', doc: 'From 1 to 5' },
  { name: 'created_at', type: { type: 'long', logicalType: 'timestamp-millis' } },
]
/** The new field has a default, so the second version can read the records of the first. */
const V2_FIELDS = [...V1_FIELDS, { name: 'comment', type: ['null', 'string'], default: null }]
const COMMENTS = ['It broke in a week.', 'Too loud.', null, 'Good for its price.', 'I use it every day.']
/** The number of records written with the first schema version. */
const V1_RECORD_COUNT = 20
const REVIEW_EVERY_MS = 1000

export class Reviews {
  readonly #registry: RegistryClient
  readonly #clock: Clock
  readonly #logger: Logger
  /** null until the registry has responded. Before that, there is nothing to delete. */
  #prepared: Promise<unknown> | null = null

  constructor(registry: ServiceAddress, clock: Clock, logger: Logger) {
    this.#registry = new RegistryClient(registryConnection(registry, REGISTRY_TIMEOUT_MS))
    this.#clock = clock
    this.#logger = logger
  }

  /** Writes reviews until `end` is aborted. */
  async run(admin: Admin, producer: Producer, end: AbortSignal): Promise<void> {
    const reason = await this.#unavailableReason()
    if (reason !== null) {
      this.#logger.log('info', 'console: the demo is running without schemas', { reason })
      return
    }
    if (end.aborted) return
    const preparing = this.#prepare(admin)
    this.#prepared = preparing
    const [first, second] = await preparing
    for (let number = 0; !end.aborted; number++) {
      const isOld = number < V1_RECORD_COUNT
      const id = isOld ? first : second
      const product = PRODUCTS[number % PRODUCTS.length]!
      const stars = 1 + Math.floor(Math.sqrt(Math.random()) * 5)
      const review = {
        customer_id: `customer-${Math.floor(Math.random() * 500)}`,
        product,
        stars,
        created_at: this.#clock.now(),
        ...(isOld ? {} : { comment: COMMENTS[stars - 1] }),
      }
      const unsent = encodeJsonText(JSON.stringify(review), id, await this.#registry.byId(id))
      const value = await bytesToSend(this.#registry, unsent, { topic: TOPIC, part: 'value' })
      await producer.send(TOPIC, { key: product, value })
      if (!isOld) await sleep(this.#clock, REVIEW_EVERY_MS)
    }
  }

  /** Deletes the subject. Resolves to the topics that the caller must delete. */
  async remove(): Promise<string[]> {
    if (this.#prepared === null) return []
    await Promise.allSettled([this.#prepared])
    // Soft-delete, then hard-delete. Otherwise the next demo would begin at version 3.
    for (const step of ['', '?permanent=true']) {
      await this.#registry.request('numbers', 'DELETE', `/subjects/${SUBJECT}${step}`).catch((error: SchemaError) => {
        if (error.status === NOT_FOUND) return
        const details = { subject: SUBJECT, error: error.message }
        this.#logger.log('warn', "console: failed to delete the demo's schema", details)
      })
    }
    return [TOPIC]
  }

  /** Resolves to the reason why the demo cannot use the registry, or null. */
  async #unavailableReason(): Promise<string | null> {
    try {
      const { schema } = await this.#registry.request('version', 'GET', `/subjects/${SUBJECT}/versions/latest`)
      // An earlier demo may have had no time to delete its subject.
      return schema.includes(SCHEMA_DOC) ? null : `another client has registered ${SUBJECT}`
    } catch (error) {
      const { status, message } = error as SchemaError
      return status === NOT_FOUND ? null : message
    }
  }

  /** Resolves to the ids of the two versions. */
  async #prepare(admin: Admin): Promise<[number, number]> {
    const register = async (fields: readonly object[]): Promise<number> => {
      const schema = JSON.stringify({ type: 'record', name: 'Review', namespace: 'demo', doc: SCHEMA_DOC, fields })
      return (await this.#registry.register(SUBJECT, 'AVRO', schema, true)).id
    }
    const ids: [number, number] = [await register(V1_FIELDS), await register(V2_FIELDS)]
    const { failed } = await partial(admin.topics.create({ name: TOPIC, partitions: 1 }))
    for (const error of failed.values()) {
      if (error.code !== 'TOPIC_ALREADY_EXISTS') throw error
    }
    return ids
  }
}
