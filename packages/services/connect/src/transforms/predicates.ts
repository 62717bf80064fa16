/** Predicates decide which records a transformation changes. */
import { Pattern } from '@ottla/base/pattern'
import { string } from '../config/key.ts'
import type { Plugin } from '../config/plugin.ts'
import { type Config, type ConfigDef, type Props, readConfig } from '../config/read.ts'
import { ConfigError } from '../errors.ts'
import type { ConnectRecord } from '../record.ts'

export type Predicate = (record: ConnectRecord) => boolean

export interface PredicateType extends Plugin {
  readonly create: (props: Props) => Predicate
}

function definePredicate<D extends ConfigDef>(
  name: string,
  config: D,
  make: (config: Config<D>) => Predicate,
): PredicateType {
  const type = `org.apache.kafka.connect.transforms.predicates.${name}`
  return { class: type, config, create: (props) => make(readConfig(config, props)) }
}

export const predicates: readonly PredicateType[] = [
  definePredicate(
    'TopicNameMatches',
    { pattern: string('A regular expression that must match the entire topic name.') },
    ({ pattern }) => {
      try {
        const regex = Pattern.ofConfig(pattern)
        return ({ topic }) => regex.matches(topic)
      } catch (error) {
        throw new ConfigError(`Invalid pattern: ${(error as Error).message}`)
      }
    },
  ),
  definePredicate('HasHeaderKey', { name: string('The name of the header.') }, ({ name }) => {
    return ({ headers }) => headers.some(({ key }) => key === name)
  }),
  definePredicate(
    'RecordIsTombstone',
    {},
    () =>
      ({ value }) =>
        (value.value ?? null) === null,
  ),
]
