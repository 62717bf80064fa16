/** The type parsing and validators of Kafka's `ConfigDef`, with Kafka's messages. Brokers and Connect share them. */

/** Kafka's `ConfigDef.Type`. */
export type ConfigType = 'boolean' | 'string' | 'int' | 'short' | 'long' | 'double' | 'list' | 'class' | 'password'

/** Integers are bigints, so that the caller decides what happens beyond 2^53. */
export type ParsedValue = boolean | bigint | number | string | readonly string[]

/** Returns why the value is invalid, or null. */
export type Validator<T> = (value: T) => string | null

const BITS = { short: 16, int: 32, long: 64 } as const
const INTEGER_PATTERN = /^[+-]?0*\d{1,19}$/
const DOUBLE_PATTERN = /^[+-]?(?:NaN|Infinity|(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?[fFdD]?)$/

/** Like `ConfigDef.parseType`. Throws the error that `invalid` creates. */
export function parseType(type: ConfigType, given: string, invalid: (reason: string) => Error): ParsedValue {
  const text = given.trim()
  switch (type) {
    case 'boolean':
      if (!/^(?:true|false)$/i.test(text)) throw invalid('Expected value to be either true or false')
      return text.toLowerCase() === 'true'
    case 'short':
    case 'int':
    case 'long':
      if (INTEGER_PATTERN.test(text) && BigInt.asIntN(BITS[type], BigInt(text)) === BigInt(text)) return BigInt(text)
      throw invalid(`Not a number of type ${type.toUpperCase()}`)
    case 'double':
      if (!DOUBLE_PATTERN.test(text)) throw invalid('Not a number of type DOUBLE')
      return Number(text.replace(/[fFdD]$/, ''))
    case 'list':
      return text === '' ? [] : text.split(',').map((item) => item.trim())
    case 'string':
    case 'class':
    case 'password':
      return text
  }
}

/** Rewords the message of `parseType`, from any broker or worker, for people who do not know Java's types. */
export function inPlainWords(message: string): string {
  return message.replace(/Not a number of type (SHORT|INT|LONG|DOUBLE)/, (_match, type: string) => {
    if (type === 'DOUBLE') return 'Expected a number'
    if (type === 'LONG') return 'Expected a whole number'
    return `Expected a whole number up to ${2 ** (BITS[type === 'INT' ? 'int' : 'short'] - 1) - 1}`
  })
}

export function between(min: number, max: number): Validator<number> {
  return (value) => {
    if (value < min) return `Value must be at least ${min}`
    return value > max ? `Value must be no more than ${max}` : null
  }
}

export function atLeast(min: number): Validator<number> {
  return between(min, Number.POSITIVE_INFINITY)
}

/** With `ignoreCase`, the words must be upper case. */
export function oneOf(words: readonly string[], ignoreCase = false): Validator<string> {
  const reason = `String must be one of${ignoreCase ? ' (case insensitive)' : ''}: ${words.join(', ')}`
  return (value) => (words.includes(ignoreCase ? value.toUpperCase() : value) ? null : reason)
}

export function invalidValueMessage(name: string, value: string, reason: string): string {
  return `Invalid value ${value} for configuration ${name}: ${reason}`
}

export function missingValueMessage(name: string): string {
  return `Missing required configuration "${name}" which has no default value.`
}
