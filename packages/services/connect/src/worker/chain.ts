/** The transformations of a connector, in their order. */
import { type Props, readConfig, withPrefix } from '../config/read.ts'
import { ConfigError } from '../errors.ts'
import type { ConnectRecord } from '../record.ts'
import { transformations } from '../transforms/index.ts'
import { type Predicate, predicates } from '../transforms/predicates.ts'
import type { Transform } from '../transforms/transformation.ts'
import { commonConfig } from './connector-config.ts'

interface Type<T> {
  readonly class: string
  readonly make: (props: Props) => T
}

/** Throws a ConfigError. */
export function chainOf(props: Props): Transform {
  const { transforms: names, predicates: predicateNames } = readConfig(commonConfig, props)
  const conditions = new Map(predicateNames.map((name) => [name, made(predicates, props, `predicates.${name}.`)]))
  const steps = names.map((name) => {
    const prefix = `transforms.${name}.`
    const transform = made(transformations, props, prefix)
    const condition = props[`${prefix}predicate`]
    if (condition === undefined) return transform
    const predicate = conditions.get(condition)
    if (predicate === undefined) {
      throw new ConfigError(`Invalid value ${condition} for configuration ${prefix}predicate: add it to \`predicates\``)
    }
    return onlyIf(predicate, props[`${prefix}negate`]?.trim().toLowerCase() !== 'true', transform)
  })
  return <R extends ConnectRecord>(record: R) => {
    let changed: R | null = record
    for (const step of steps) {
      changed = step(changed)
      if (changed === null) return null
    }
    return changed
  }
}

function onlyIf(predicate: Predicate, wanted: boolean, transform: Transform): Transform {
  return (record) => (predicate(record) === wanted ? transform(record) : record)
}

/** `transforms.mask.type` has the class, and the other settings with this prefix are its own. */
function made<T>(types: readonly Type<T>[], props: Props, prefix: string): T {
  const name = props[`${prefix}type`]
  if (name === undefined)
    throw new ConfigError(`Missing required configuration "${prefix}type" which has no default value.`)
  const type = types.find((one) => one.class === name)
  if (type === undefined) {
    throw new ConfigError(`Invalid value ${name} for configuration ${prefix}type: Class ${name} could not be found.`)
  }
  try {
    return type.make(withPrefix(props, prefix))
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    throw new ConfigError(`${prefix}*: ${error.message}`)
  }
}
