/** What connectors, converters, transformations and predicates have in common. */
import type { OtherSettings } from './other-settings.ts'
import type { ConfigDef } from './read.ts'

export interface Plugin {
  /** The name in configurations, for example `org.apache.kafka.connect.transforms.InsertField$Value`. */
  readonly class: string
  readonly config: ConfigDef
  /** What happens with the settings of the original that `config` does not have. */
  readonly otherSettings?: readonly OtherSettings[]
}

export function shortName(name: string): string {
  return name.slice(name.lastIndexOf('.') + 1)
}

/** As in Apache Kafka, the name of the class is enough without its package. */
export function findPlugin<T extends Plugin>(plugins: readonly T[], name = ''): T | undefined {
  return plugins.find((one) => one.class === name.trim() || shortName(one.class) === name.trim())
}
