/** The transformations of a connector, in their order. */
import { type Logger, silentLogger } from '@ottla/base'
import { findPlugin, JAVA_PLUGINS_ADVICE, type Plugin } from '../config/plugin.ts'
import { type Props, readConfig, withPrefix } from '../config/read.ts'
import { ConfigError } from '../errors.ts'
import type { ConnectRecord } from '../record.ts'
import { transformations } from '../transforms/index.ts'
import { type Predicate, predicates } from '../transforms/predicates.ts'
import type { Transform } from '../transforms/transformation.ts'
import { parseAliases } from './config-sections.ts'
import { commonConfig } from './connector-config.ts'
import { StageError } from './tolerance.ts'

interface PluginType<T> extends Plugin {
  readonly create: (props: Props, logger: Logger) => T
}

/** Throws a ConfigError. The returned transform throws a StageError. */
export function createChain(props: Props, logger: Logger): Transform {
  const steps = readConfig(commonConfig, props).transforms.map((name) => ({
    transform: createTransform(props, name, logger),
    class: requirePluginType(transformations, props, `transforms.${name}.`).class,
  }))
  return <R extends ConnectRecord>(record: R) => {
    let changed: R | null = record
    for (const step of steps) {
      try {
        changed = step.transform(changed)
      } catch (error) {
        throw new StageError('TRANSFORMATION', error as Error, step.class)
      }
      if (changed === null) return null
    }
    return changed
  }
}

/** One transformation with its predicate. Throws a ConfigError. */
export function createTransform(props: Props, name: string, logger: Logger = silentLogger): Transform {
  const prefix = `transforms.${name}.`
  const transform = instantiate(transformations, props, prefix, logger)
  const condition = props[`${prefix}predicate`]?.trim() ?? ''
  const negate = props[`${prefix}negate`]
  if (condition === '') {
    if (negate === undefined) return transform
    throw new ConfigError(`${prefix}negate is set, but ${prefix}predicate is missing`)
  }
  if (!parseAliases(props, 'predicates').includes(condition)) {
    throw new ConfigError(`Invalid value ${condition} for configuration ${prefix}predicate: add it to \`predicates\``)
  }
  const predicate = createPredicate(props, condition)
  const expected = negate?.trim().toLowerCase() !== 'true'
  return (record) => (predicate(record) === expected ? transform(record) : record)
}

/** Throws a ConfigError. */
export function createPredicate(props: Props, name: string): Predicate {
  return instantiate(predicates, props, `predicates.${name}.`, silentLogger)
}

/** Instantiates the class in a setting such as `transforms.mask.type`, with the other settings under its prefix. */
function instantiate<T>(types: readonly PluginType<T>[], props: Props, prefix: string, logger: Logger): T {
  const type = requirePluginType(types, props, prefix)
  try {
    return type.create(withPrefix(props, prefix), logger)
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    throw new ConfigError(`${prefix}*: ${error.message}`)
  }
}

function requirePluginType<T>(types: readonly PluginType<T>[], props: Props, prefix: string): PluginType<T> {
  const name = props[`${prefix}type`]
  if (name === undefined) {
    throw new ConfigError(`Missing required configuration "${prefix}type" which has no default value.`)
  }
  const type = findPlugin(types, name)
  if (type !== undefined) return type
  throw new ConfigError(
    `Invalid value ${name} for configuration ${prefix}type: Class ${name} could not be found. ${JAVA_PLUGINS_ADVICE}`,
  )
}
