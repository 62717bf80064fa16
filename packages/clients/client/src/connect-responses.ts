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
  message: { message: string }
  names: string[]
  connector: { name: string; config: Config }
  config: Config
  status: ConnectorStatus
  /** Only Ottla's workers serve this. */
  diagnostics: { slot: { isActive: boolean; retainedBytes: number } | null; warnings: string[] }
  /** Only Ottla's workers serve this. `isPending` is null if it is unknown, and `rowsRead` if a table is current. */
  resync: { isPending: boolean | null; tables: { table: string; topic: string; rowsRead: number | null }[] }
  statuses: Record<string, { status: ConnectorStatus }>
  configs: Record<string, { info: { config: Config } }>
  expanded: Record<string, { status: ConnectorStatus; info: { config: Config } }>
  topics: Record<string, { topics: string[] }>
  offsets: { offsets: { partition: object; offset: object | null }[] }
  plugins: { class: string; type: string }[]
  validation: { configs: { [Part in keyof ConfigInfo]: ConfigInfo[Part] | null }[] }
}

const stringsSchema = v.array(v.string())
const nullableString = v.nullable(v.string())
/** An Apache Kafka worker can store null as a value, which must not make all connectors unreadable. */
const configSchema = v.record(
  v.string(),
  v.custom<string>((value) => v.is(nullableString, value)),
)
const infoSchema = v.object({ config: configSchema })
const instanceFields = { state: v.string(), worker_id: nullableString, trace: v.exactOptional(v.string()) }
const statusSchema = v.object({
  name: v.string(),
  type: v.picklist(['source', 'sink', 'unknown']),
  connector: v.object(instanceFields),
  tasks: v.array(v.object({ ...instanceFields, id: v.number() })),
})
const definitionSchema = v.object({
  name: v.string(),
  type: v.string(),
  required: v.boolean(),
  default_value: nullableString,
  importance: v.string(),
  documentation: nullableString,
  group: nullableString,
})
const valueSchema = v.object({
  name: v.string(),
  value: nullableString,
  recommended_values: stringsSchema,
  errors: stringsSchema,
  visible: v.boolean(),
})

export const responseSchemas: { readonly [Kind in keyof ConnectResponses]: ResponseSchema<ConnectResponses[Kind]> } = {
  accepted: v.unknown(),
  worker: v.object({ kafka_cluster_id: v.string() }),
  message: v.object({ message: v.string() }),
  names: stringsSchema,
  connector: v.object({ name: v.string(), config: configSchema }),
  config: v.pipe(configSchema, v.minEntries(1)),
  status: statusSchema,
  diagnostics: v.object({
    slot: v.nullable(v.object({ isActive: v.boolean(), retainedBytes: v.number() })),
    warnings: stringsSchema,
  }),
  resync: v.object({
    isPending: v.nullable(v.boolean()),
    tables: v.array(v.object({ table: v.string(), topic: v.string(), rowsRead: v.nullable(v.number()) })),
  }),
  statuses: v.record(v.string(), v.object({ status: statusSchema })),
  configs: v.record(v.string(), v.object({ info: infoSchema })),
  expanded: v.record(v.string(), v.object({ status: statusSchema, info: infoSchema })),
  topics: v.record(v.string(), v.object({ topics: stringsSchema })),
  offsets: v.object({ offsets: v.array(v.object({ partition: v.object({}), offset: v.nullable(v.object({})) })) }),
  plugins: v.array(v.object({ class: v.string(), type: v.string() })),
  validation: v.object({
    configs: v.array(v.object({ definition: v.nullable(definitionSchema), value: v.nullable(valueSchema) })),
  }),
}
