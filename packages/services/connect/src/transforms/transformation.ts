import type { Logger } from '@ottla/base'
import type { Plugin } from '../config/plugin.ts'
import type { Config, ConfigDef, Props } from '../config/read.ts'
import { readConfig } from '../config/read.ts'
import type { Data, Schema } from '../data/schema.ts'
import type { ConnectRecord } from '../record.ts'

/** Returns null to drop the record. Throws a DataError. */
export type Transform = <R extends ConnectRecord>(record: R) => R | null

export interface TransformationType extends Plugin {
  readonly create: (props: Props, logger: Logger) => Transform
}

const JAVA_PACKAGE = 'org.apache.kafka.connect.transforms'

export function recordTransformation<D extends ConfigDef>(
  name: string,
  config: D,
  make: (config: Config<D>) => Transform,
): TransformationType {
  return { class: `${JAVA_PACKAGE}.${name}`, config, create: (props) => make(readConfig(config, props)) }
}

/** Two types: `$Key` changes the keys of records, and `$Value` their values. */
export function keyValueTransformations<D extends ConfigDef>(
  name: string,
  config: D,
  make: (config: Config<D>) => (part: Data, record: ConnectRecord) => Data,
): TransformationType[] {
  const type = (variant: string, part: 'key' | 'value'): TransformationType =>
    recordTransformation(`${name}$${variant}`, config, (values) => {
      const change = make(values)
      return (record) => ({ ...record, [part]: change(record[part], record) })
    })
  return [type('Key', 'key'), type('Value', 'value')]
}

/** Memoizes a schema change by input schema and `name`. */
export function oncePerSchema(
  change: (schema: Schema, name: string) => Schema,
): (schema: Schema, name?: string) => Schema {
  const known = new WeakMap<Schema, Map<string, Schema>>()
  return (schema, name = '') => {
    let changed = known.get(schema)?.get(name)
    if (changed === undefined) {
      changed = change(schema, name)
      known.set(schema, (known.get(schema) ?? new Map<string, Schema>()).set(name, changed))
    }
    return changed
  }
}
