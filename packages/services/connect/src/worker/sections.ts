/**
 * The settings of a connector fall into sections: the common ones, its own, and one for each converter, transformation
 * and predicate that it names.
 */
import { boolean, className, list, string } from '../config/key.ts'
import { checkOtherSettings, noEffect, type SettingProblems } from '../config/other-settings.ts'
import { findPlugin, type Plugin } from '../config/plugin.ts'
import type { ConfigDef, Props } from '../config/read.ts'
import type { Connector } from '../connector.ts'
import { converters } from '../converters/types.ts'
import { ConfigError } from '../errors.ts'
import { transformations } from '../transforms/index.ts'
import { predicates } from '../transforms/predicates.ts'
import { commonConfig, otherCommonSettings, sinkConfig, sourceConfig } from './connector-config.ts'

/** The names in `config` and `otherSettings` are complete, as in `transforms.mask.fields`. */
export interface Section extends Required<Omit<Plugin, 'class'>> {
  /** The title in forms. null: the common settings, which have several titles. */
  readonly group: string | null
}

export const CONVERTERS = ['key.converter', 'value.converter', 'header.converter'] as const

const NAMES = list('Names with commas between them.')
const VERSION = noEffect('A worker has one version of each plugin.', ['plugin.version'])

const STEPS: readonly (readonly [setting: string, title: string, readonly Plugin[], ConfigDef])[] = [
  [
    'transforms',
    'Transforms',
    transformations,
    {
      type: className('The class of the transformation.'),
      predicate: string('The transformation changes only records for which this predicate is true.', { default: null }),
      negate: boolean('Whether it changes the other records instead.', { default: false }),
    },
  ],
  ['predicates', 'Predicates', predicates, { type: className('The class of the predicate.') }],
]

/** `connector` is null if its class is unknown. */
export function sectionsOf(connector: Connector | null, props: Props): Section[] {
  const common = connector === null ? commonConfig : connector.type === 'sink' ? sinkConfig : sourceConfig
  const steps = STEPS.flatMap(([setting, title, plugins, own]) =>
    namesIn(props, setting).map((name) => {
      const prefix = `${setting}.${name}.`
      return section(`${title}: ${name}`, prefix, findPlugin(plugins, props[`${prefix}type`]), own)
    }),
  )
  return [
    { group: null, config: common, otherSettings: otherCommonSettings },
    { group: 'Connector', config: connector?.config ?? {}, otherSettings: connector?.otherSettings ?? [] },
    ...converterSections(props),
    ...steps,
  ]
}

/** Also for the settings of a worker. */
export function converterSections(props: Props): Section[] {
  return CONVERTERS.filter((name) => props[name] !== undefined).map((name) =>
    section(name, `${name}.`, findPlugin(converters, props[name])),
  )
}

/** Each name is repeated in all settings of its section, so these limit the work and the size of a response. */
const MAX_NAMES = 200
const MAX_NAME_LENGTH = 200

/** The items of a list such as `transforms`. Throws a ConfigError. */
export function namesIn(props: Props, setting: string): readonly string[] {
  const names = NAMES.read(props[setting] ?? '')
  if (names.length > MAX_NAMES) throw new ConfigError(`${setting} has more than ${MAX_NAMES} names`)
  if (names.some((name) => name.length > MAX_NAME_LENGTH)) {
    throw new ConfigError(`${setting} has a name with more than ${MAX_NAME_LENGTH} characters`)
  }
  return [...new Set(names)]
}

function section(group: string, prefix: string, plugin: Plugin | undefined, own: ConfigDef = {}): Section {
  const keys = Object.entries({ ...own, ...plugin?.config })
  // An unknown class is an error of its own.
  const others = plugin === undefined ? [noEffect('', ['*'])] : [VERSION, ...(plugin.otherSettings ?? [])]
  return {
    group,
    config: Object.fromEntries(keys.map(([name, key]) => [prefix + name, key])),
    otherSettings: others.map((one) => ({ ...one, names: one.names.map((name) => prefix + name) })),
  }
}

/** Finds refused and unknown settings. */
export function checkSections(sections: readonly Section[], props: Props): SettingProblems {
  const def = Object.assign({}, ...sections.map(({ config }) => config)) as ConfigDef
  const others = sections.flatMap(({ otherSettings }) => otherSettings)
  const { errors, warnings } = checkOtherSettings(def, others, props)
  return { errors, warnings: new Map(Array.from(warnings, ([name, text]) => [name, unused(name, props) ?? text])) }
}

/** Returns the warnings. Throws a ConfigError if a setting is refused. */
export function acceptSections(sections: readonly Section[], props: Props): string[] {
  const { errors, warnings } = checkSections(sections, props)
  if (errors.size > 0) throw new ConfigError([...errors.values()].join(' '))
  return [...warnings.values()]
}

/** The warning for a setting of a section that does not exist. */
function unused(name: string, props: Props): string | null {
  const converter = CONVERTERS.find((one) => name.startsWith(`${one}.`) && props[one] === undefined)
  if (converter !== undefined) return `The setting ${name} has no effect, because ${converter} is not set beside it.`
  const [, setting, step] = /^(transforms|predicates)\.([^.]+)\./.exec(name) ?? []
  if (setting === undefined || namesIn(props, setting).some((one) => name.startsWith(`${setting}.${one}.`))) return null
  return `The setting ${name} has no effect, because the list ${setting} does not have ${step}.`
}
