/** Filters and columns use the syntax of SQL's `where`. User input is never executed as code. */

import {
  type Expression,
  parseTime,
  type Row,
  recordExpression,
  SqlError,
  type Value,
  WorkLimitError,
} from '@ottla/sql/expression'
import { TooLargeError } from './too-large.ts'

/** A filter that cannot be understood. The message is for the user. */
export class FilterError extends Error {
  override name = 'FilterError'
}

export interface CompiledExpression {
  /** Also returns null on a type mismatch. */
  readonly read: (row: Row) => Value
  /** Substrings that a matching value must contain. They reject most records without decoding. */
  readonly needles: readonly string[]
  /** True if the expression contains a number that needs exact arithmetic. */
  readonly isExact: boolean
  /** The fields that the expression reads. */
  readonly names: readonly string[]
  /** `times` if it treats a field as a time. Otherwise a time is the number or the object that the list shows. */
  readonly valueNeeds: 'fields' | 'times' | null
  /** Operands such as `failed` or `c-7`, which name a field although the user may have meant a string. */
  readonly bareWords: readonly BareWord[]
}

export interface BareWord {
  readonly field: string
  readonly text: string
}

/** Functions that are forbidden because they can turn small inputs into huge outputs. */
const FORBIDDEN_FUNCTIONS =
  'lambda generate_series lpad rpad replace regexp_replace to_json_string encode from_bytes array map struct'.split(' ')
const COMPARISONS = ['=', '<>', '<', '<=', '>', '>=', 'in', 'like', 'ilike', 'is distinct']
/** Matches the name of a function or the type of a cast. */
const TIME_FUNCTIONS = /\b(?:now|extract)\b|time|date/i
/** Only strings that JSON does not escape. Timestamps are excluded, because they have several spellings. */
const UNESCAPED_TEXT_PATTERN = /^(?!\d{4}-)[\w .:@+-]{3,}$/

/** Throws a FilterError. */
export function compileFilterExpression(text: string, isCondition: boolean): CompiledExpression {
  try {
    // All records of a batch see the same time.
    const now = Date.now()
    const { tree, evaluate } = recordExpression(text, { isCondition, now: () => now })
    const parts = subexpressions(tree)
    for (const part of parts) checkExpression(part)
    const read = (row: Row): Value => {
      try {
        return evaluate(row)
      } catch (error) {
        if (error instanceof WorkLimitError) throw new TooLargeError()
        if (error instanceof SqlError) return null
        throw error
      }
    }
    const isExact = parts.some(
      (part) => part.type === 'value' && part.value !== null && /bigint|object/.test(typeof part.value),
    )
    const columns = parts.filter((part) => part.type === 'column').sort((a, b) => a.at - b.at)
    const names = [...new Set(columns.map(({ path }) => path.join('.')))]
    const valueNeeds = parts.some(comparesFieldWithTime) ? 'times' : parts.some(isValueField) ? 'fields' : null
    return {
      read,
      needles: requiredSubstrings(tree),
      isExact,
      names,
      valueNeeds,
      bareWords: parts.flatMap(bareWordsOf),
    }
  } catch (error) {
    if (!(error instanceof SqlError)) throw error
    throw new FilterError(error.message[0]!.toUpperCase() + error.message.slice(1))
  }
}

function subexpressions(tree: Expression): Expression[] {
  const all = [tree]
  for (const part of all) {
    if (part.type === 'call') {
      for (const arg of part.args) all.push(arg)
    }
  }
  return all
}

function isValueField(part: Expression): boolean {
  return part.type === 'column' && !/^(?:_(?!value$)|row(?:time|partition|offset)$)/i.test(part.path[0])
}

function comparesFieldWithTime(part: Expression): boolean {
  const operands = part.type === 'call' && COMPARISONS.includes(part.name) ? subexpressions(part) : []
  return operands.some(isValueField) && operands.some(isTime)
}

function isTime(part: Expression): boolean {
  if (part.type === 'value') return typeof part.value === 'string' && parseTime(part.value) !== null
  if (part.type === 'column') return /^(?:_|row)time$/i.test(part.text)
  return part.type !== 'call' || TIME_FUNCTIONS.test(`${part.name} ${part.to?.kind}`)
}

/** Reports mistakes that would otherwise silently match nothing. */
function checkExpression(part: Expression): void {
  if (/^_key\s*(?:->|[.[])/i.test(part.text)) {
    throw new SqlError("a key is a string. For one of its fields, write extractjsonfield(_key, '$.id')")
  }
  if (part.type !== 'call') return
  if (FORBIDDEN_FUNCTIONS.includes(part.name)) {
    throw new SqlError(`filters do not support ${part.name}. Use \`ottla sql\` instead`)
  }
  if (!COMPARISONS.includes(part.name)) return
  const quoted = part.args.find((arg) => arg.type === 'column' && arg.text.startsWith('"'))?.text.slice(1, -1)
  if (quoted !== undefined) {
    throw new SqlError(`write a string in single quotes, '${quoted}', and a field in backquotes`)
  }
  const fixed = part.args.flatMap((arg) => (arg.type === 'value' ? [arg.value] : []))
  const has = (name: RegExp): boolean => part.args.some((arg) => name.test(arg.text))
  if (
    has(/^_key$|^_headers[.[][^ ]*$/i) &&
    fixed.some((value) => typeof value === 'number' || typeof value === 'bigint')
  ) {
    throw new SqlError("keys and headers are strings. Quote the value, for example _key = '42'")
  }
  const wrong = fixed.find((value) => typeof value === 'string' && (parseTime(value)?.kind ?? 'time') === 'time')
  if (has(/^(?:_|row)time$/i) && !part.name.endsWith('like') && typeof wrong === 'string') {
    throw new SqlError(`'${wrong}' is not a timestamp. Use the format '2026-02-14 12:00'`)
  }
}

function bareWordsOf(part: Expression): BareWord[] {
  if (part.type !== 'call' || !COMPARISONS.includes(part.name) || part.args[0]!.type === 'value') return []
  return part.args.slice(1).flatMap((operand) => {
    const [, field] = /^(\p{L}[\p{L}\p{N}_]*)[\p{L}\p{N}_./-]*$/u.exec(operand.text) ?? []
    return field === undefined || operand.type === 'value' ? [] : [{ field, text: operand.text }]
  })
}

function requiredSubstrings(tree: Expression): string[] {
  if (tree.type !== 'call') return []
  if (tree.name === 'and') return tree.args.flatMap(requiredSubstrings)
  const [field, fixed, escapeChar] = tree.args
  const isField = field?.type === 'column' && !/^(?:_|row)/i.test(field.path[0])
  if (!isField || fixed?.type !== 'value' || typeof fixed.value !== 'string' || escapeChar !== undefined) return []
  const texts = tree.name === '=' ? [fixed.value] : tree.name === 'like' ? fixed.value.split(/[%_]/) : []
  return texts.filter((text) => UNESCAPED_TEXT_PATTERN.test(text))
}
