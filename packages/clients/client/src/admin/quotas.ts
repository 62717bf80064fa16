import { AlterClientQuotasRequestType, DescribeClientQuotasRequestType } from '@ottla/protocol'
import { checkOptions } from '../check-options.ts'
import { anyBroker, controller } from '../engine/destination.ts'
import type { Engine } from '../engine/engine.ts'
import { CALL_OPTIONS, CHANGE_OPTIONS } from './option-names.ts'
import type { AdminCallOptions } from './partial.ts'
import { Outcomes } from './partial.ts'
import type { ChangeOptions } from './topics.ts'

/** A user, a client id, an address, or a user together with a client id. null means the default for all of them. */
export type QuotaEntity = Readonly<Partial<Record<'user' | 'client-id' | 'ip', string | null>>>

export interface Quota {
  readonly entity: QuotaEntity
  /** `producer_byte_rate`, `consumer_byte_rate`, `request_percentage`, and so on. */
  readonly values: Readonly<Record<string, number>>
}

const MATCH_EXACT = 0
const MATCH_DEFAULT = 1

/** `admin.quotas`: limits for users, client ids and addresses (KIP-546). */
export class Quotas {
  readonly #engine: Engine

  /** @internal */
  constructor(engine: Engine) {
    this.#engine = engine
  }

  /**
   * Returns all quotas, or only those for the entities in `filter`. Throws a KafkaError, for example
   * CLUSTER_AUTHORIZATION_FAILED.
   */
  async list(filter: QuotaEntity = {}, options: AdminCallOptions = {}): Promise<Quota[]> {
    checkOptions('`quotas.list`', options, CALL_OPTIONS)
    const type = DescribeClientQuotasRequestType
    const components = Object.entries(filter).map(([entityType, match]) => ({
      entityType,
      matchType: match === null ? MATCH_DEFAULT : MATCH_EXACT,
      match,
      unknownTags: null,
    }))
    const { entries } = await this.#engine.call(type, type.create({ components }), anyBroker, options)
    return (entries ?? []).map(({ entity, values }) => ({
      entity: Object.fromEntries(entity.map(({ entityType, entityName }) => [entityType, entityName])),
      values: Object.fromEntries(values.map(({ key, value }) => [key, value])),
    }))
  }

  /**
   * Sets quotas by their names in Kafka, for example `producer_byte_rate` in bytes per second. null removes a value.
   * Throws a KafkaError, for example INVALID_REQUEST.
   */
  async set(
    entity: QuotaEntity,
    values: Readonly<Record<string, number | null>>,
    options: ChangeOptions = {},
  ): Promise<void> {
    checkOptions('`quotas.set`', options, CHANGE_OPTIONS)
    const { validateOnly, ...call } = options
    const parts = Object.entries(entity).map(([entityType, entityName]) => ({
      entityType,
      entityName,
      unknownTags: null,
    }))
    const ops = Object.entries(values).map(([key, value]) => ({
      key,
      value: value ?? 0,
      remove: value === null,
      unknownTags: null,
    }))
    const type = AlterClientQuotasRequestType
    const body = type.create({
      entries: [{ entity: parts, ops, unknownTags: null }],
      validateOnly: validateOnly === true,
    })
    const response = await this.#engine.call(type, body, controller, call)
    const outcomes = new Outcomes<null>()
    for (const entry of response.entries) {
      outcomes.take(JSON.stringify(entity), entry, { request: 'AlterClientQuotas' }, () => null)
    }
    outcomes.settle()
  }
}
