import { between, oneOf, type Validator } from '@ottla/base/config-def'
import { ConfigError, type ConfigValidator, type ConfigValue } from './definition.ts'

/** Builds a validator from a table's `valid` column. An unknown form throws when the module loads. */
export function createValidator(valid: string): ConfigValidator {
  const special = SPECIAL_VALIDATORS.get(valid)
  if (special !== undefined) return special
  const range = /^\[([-\d.]+),\.\.\.(?:,([-\d.]+))?\]$/.exec(valid)
  if (range !== null) return nonNull(between(Number(range[1]), Number(range[2] ?? Infinity)), Number)
  const list = /^(?:\(list\)|\[(.*)\]) no duplicates(, not empty)?(, or null)?$/.exec(valid)
  if (list !== null) {
    return listValidator(list[1]?.split(', ') ?? [], {
      emptyAllowed: list[2] === undefined,
      nullAllowed: list[3] !== undefined,
    })
  }
  const choices = /^(\(case insensitive\) )?\[([^\]]*)\]$/.exec(valid)
  if (choices !== null) return nonNull(oneOf(choices[2]!.split(', '), choices[1] !== undefined), String)
  throw new Error(`unknown config validator "${valid}"`)
}

const acceptAny: ConfigValidator = () => {}

function nonNull<T>(validate: Validator<T>, convert: (value: ConfigValue) => T): ConfigValidator {
  return (name, value) => {
    const reason = value === null ? 'Value must be non-null' : validate(convert(value))
    if (reason !== null) throw ConfigError.invalid(name, value, reason)
  }
}

function listValidator(
  choices: readonly string[],
  rule: { readonly emptyAllowed: boolean; readonly nullAllowed: boolean },
): ConfigValidator {
  const validateItem = choices.length === 0 ? acceptAny : nonNull(oneOf(choices), String)
  return (name, value) => {
    if (value === null) {
      if (rule.nullAllowed) return
      throw new ConfigError(`Configuration '${name}' values must not be null.`)
    }
    const items = listItems(value)
    if (items.length === 0 && !rule.emptyAllowed) {
      const valid = choices.length === 0 ? 'any non-empty value' : `[${choices.join(', ')}]`
      throw new ConfigError(`Configuration '${name}' must not be empty. Valid values include: ${valid}`)
    }
    for (const item of items) {
      if (item === '') throw new ConfigError(`Configuration '${name}' values must not be empty.`)
      validateItem(name, item)
    }
  }
}

function listItems(value: ConfigValue): readonly string[] {
  return typeof value === 'object' && value !== null ? value : []
}

/** `compression.gzip.level`. -1 is the default of the library. */
const validateGzipLevel: ConfigValidator = (name, value) => {
  const level = Number(value)
  if (value === null || (level !== -1 && (level < 1 || level > 9))) {
    throw ConfigError.invalid(name, value, 'Value must be between 1 and 9 or equal to -1')
  }
}

/**
 * `leader.replication.throttled.replicas` and `follower.replication.throttled.replicas`: pairs of partition and broker,
 * or `*` for all.
 */
const validateThrottledReplicas: ConfigValidator = (name, value) => {
  const items = listItems(value)
  if (items.every((item) => /^(\d+:\d+)?$/.test(item)) || (items.length === 1 && items[0] === '*')) return
  const form = '[partitionId]:[brokerId],[partitionId]:[brokerId],...'
  throw ConfigError.invalid(
    name,
    value,
    `${name} must be the literal '*' or a list of replicas in the following format: ${form}`,
  )
}

/** `share.auto.offset.reset` (KIP-932). */
const validateShareOffsetReset: ConfigValidator = (name, value) => {
  const text = String(value)
  if (text === 'latest' || text === 'earliest') return
  if (/^by_duration:P(?=\d|T\d)(\d+D)?(T(?=\d)(\d+H)?(\d+M)?(\d+(\.\d{1,9})?S)?)?$/i.test(text)) return
  const form = "either 'earliest', 'latest' or of the format 'by_duration:<PnDTnHnMn.nS>'"
  throw ConfigError.invalid(
    name,
    value,
    `Invalid value \`${text}\` for configuration ${name}. The value must be ${form}.`,
  )
}

const nonEmptyString: ConfigValidator = (name, value) => {
  if (typeof value === 'string' && value === '') throw ConfigError.invalid(name, value, 'String must be non-empty')
}

const nonNullString: ConfigValidator = (name, value) => {
  if (value === null) throw ConfigError.invalid(name, value, 'entry must be non null')
}

const SPECIAL_VALIDATORS: ReadonlyMap<string, ConfigValidator> = new Map([
  ['-', acceptAny],
  ['[1,...,9] or -1', validateGzipLevel],
  ['[partitionId]:[brokerId],[partitionId]:[brokerId],...', validateThrottledReplicas],
  ['[latest, earliest, by_duration:PnDTnHnMn.nS]', validateShareOffsetReset],
  ['non-empty string', nonEmptyString],
  ['non-null string', nonNullString],
  // For the addresses of the quorum. Their parser checks the form, and an empty list is the default.
  ['non-empty list', acceptAny],
])
