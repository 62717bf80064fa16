/** The responses of a Kafka Connect worker. */
import type { ResponseSchema } from '@ottla/http-client'
import * as v from 'valibot'

type Config = Readonly<Record<string, string>>

interface InstanceStatus {
  readonly state: string
  readonly worker_id: string | null
  readonly trace?: string
}

/** The response to `GET /connectors/{name}/status`. */
export interface ConnectorStatus {
  readonly name: string
  readonly type: 'source' | 'sink' | 'unknown'
  readonly connector: InstanceStatus
  readonly tasks: readonly (InstanceStatus & { readonly id: number })[]
}

/** A setting as the worker describes and checks it. */
export interface ConfigInfo {
  readonly definition: {
    readonly name: string
    readonly type: string
    readonly required: boolean
    readonly default_value: string | null
    readonly importance: string
    readonly documentation: string | null
    readonly group: string | null
  }
  readonly value: {
    readonly name: string
    readonly value: string | null
    readonly recommended_values: readonly string[]
    readonly errors: readonly string[]
    readonly visible: boolean
  }
}

export interface ConnectResponses {
  /** The status 202 or 204 is the confirmation. */
  accepted: unknown
  worker: { kafka_cluster_id: string }
  names: string[]
  connector: { name: string; config: Config }
  config: Config
  status: ConnectorStatus
  statuses: Record<string, { status: ConnectorStatus }>
  configs: Record<string, { info: { config: Config } }>
  expanded: Record<string, { status: ConnectorStatus; info: { config: Config } }>
  topics: Record<string, { topics: string[] }>
  offsets: { offsets: { partition: object; offset: object | null }[] }
  plugins: { class: string; type: string }[]
  validation: { configs: { [Part in keyof ConfigInfo]: ConfigInfo[Part] | null }[] }
}

const strings = v.array(v.string())
const nullableString = v.nullable(v.string())
/** An Apache Kafka worker can store null as a value, which must not make all connectors unreadable. */
const config = v.record(
  v.string(),
  v.custom<string>((value) => v.is(nullableString, value)),
)
const info = v.object({ config })
const instance = { state: v.string(), worker_id: nullableString, trace: v.exactOptional(v.string()) }
const status = v.object({
  name: v.string(),
  type: v.picklist(['source', 'sink', 'unknown']),
  connector: v.object(instance),
  tasks: v.array(v.object({ ...instance, id: v.number() })),
})
const definition = v.object({
  name: v.string(),
  type: v.string(),
  required: v.boolean(),
  default_value: nullableString,
  importance: v.string(),
  documentation: nullableString,
  group: nullableString,
})
const value = v.object({
  name: v.string(),
  value: nullableString,
  recommended_values: strings,
  errors: strings,
  visible: v.boolean(),
})

export const responseSchemas: { readonly [Kind in keyof ConnectResponses]: ResponseSchema<ConnectResponses[Kind]> } = {
  accepted: v.unknown(),
  worker: v.object({ kafka_cluster_id: v.string() }),
  names: strings,
  connector: v.object({ name: v.string(), config }),
  config: v.pipe(config, v.minEntries(1)),
  status,
  statuses: v.record(v.string(), v.object({ status })),
  configs: v.record(v.string(), v.object({ info })),
  expanded: v.record(v.string(), v.object({ status, info })),
  topics: v.record(v.string(), v.object({ topics: strings })),
  offsets: v.object({ offsets: v.array(v.object({ partition: v.object({}), offset: v.nullable(v.object({})) })) }),
  plugins: v.array(v.object({ class: v.string(), type: v.string() })),
  validation: v.object({
    configs: v.array(v.object({ definition: v.nullable(definition), value: v.nullable(value) })),
  }),
}
