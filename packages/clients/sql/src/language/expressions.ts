import { Decimal } from '@ottla/base'
import { SqlError } from '../errors.ts'
import { isNumber, negative, simplify, withSqlErrors } from '../functions/numbers.ts'
import { parseTime } from '../functions/time.ts'
import { ANY, BIGINT, BOOLEAN, DOUBLE, decimal, INTEGER, type SqlType, STRING } from '../types/type.ts'
import type { Cursor } from './cursor.ts'
import { parseDuration, unitMs } from './durations.ts'
import type { CallExpression, ColumnExpression, Expression, Name, Value } from './syntax.ts'
import { parseSqlType } from './types.ts'
import { RESERVED_WORDS } from './words.ts'

const COMPARISONS = ['=', '<>', '!=', '<=', '>=', '<', '>']
/** Binary operators in order of increasing precedence. */
const PRECEDENCE: readonly (readonly string[])[] = [['||'], ['+', '-'], ['*', '/', '%']]
const CONSTANTS: ReadonlyMap<string, Value> = new Map([
  ['null', null],
  ['true', true],
  ['false', false],
])
const TIME_TYPES = new Set(['timestamp', 'date', 'time'])

/** The first argument of these functions is a word such as `days`. */
const TIME_UNIT_FUNCTIONS = new Set('timestampadd timestampsub dateadd datesub timeadd timesub'.split(' '))

const EXAMPLE = 'select total * 2 from orders'

export function parseExpression(cursor: Cursor): Expression {
  return cursor.nested(() =>
    parseLeftAssociative(cursor, ['or'], () => parseLeftAssociative(cursor, ['and'], () => parseNegation(cursor))),
  )
}

function parseNegation(cursor: Cursor): Expression {
  const { at } = cursor.next
  return cursor.accept('not')
    ? callExpression(
        cursor,
        at,
        'not',
        cursor.nested(() => parseNegation(cursor)),
      )
    : parseComparison(cursor)
}

function parseComparison(cursor: Cursor): Expression {
  const { at } = cursor.next
  const left = parseOperation(cursor, 0)
  const operator = COMPARISONS.find((comparison) => cursor.accept(comparison))
  if (operator !== undefined) {
    return callExpression(cursor, at, operator === '!=' ? '<>' : operator, left, parseOperation(cursor, 0))
  }
  if (cursor.accept('is')) {
    const isNegated = cursor.accept('not')
    if (cursor.accept('distinct', 'from')) {
      return negateIf(cursor, isNegated, callExpression(cursor, at, 'is distinct', left, parseOperation(cursor, 0)))
    }
    cursor.expect('null', 'where region is not null')
    return negateIf(cursor, isNegated, callExpression(cursor, at, 'is null', left))
  }
  const isNegated =
    (['in', 'like', 'ilike', 'between'] as const).some((word) => cursor.isAt(word, 1)) && cursor.accept('not')
  const test = parseMembership(cursor, at, left)
  return test === null ? left : negateIf(cursor, isNegated, test)
}

function parseMembership(cursor: Cursor, position: number, left: Expression): Expression | null {
  if (cursor.accept('in')) {
    cursor.expect('(', "where region in ('EU', 'US')")
    return callExpression(cursor, position, 'in', left, ...parseList(cursor))
  }
  const like = ['like', 'ilike'].find((word) => cursor.accept(word))
  if (like !== undefined) {
    const pattern = parseOperation(cursor, 0)
    return callExpression(
      cursor,
      position,
      like,
      left,
      pattern,
      ...(cursor.accept('escape') ? [parseOperand(cursor)] : []),
    )
  }
  if (!cursor.accept('between')) return null
  const low = parseOperation(cursor, 0)
  cursor.expect('and', 'where total between 10 and 20')
  const high = parseOperation(cursor, 0)
  return callExpression(
    cursor,
    position,
    'and',
    callExpression(cursor, position, '>=', left, low),
    callExpression(cursor, position, '<=', left, high),
  )
}

function parseOperation(cursor: Cursor, level: number): Expression {
  const operators = PRECEDENCE[level]
  return operators === undefined
    ? parseSign(cursor)
    : parseLeftAssociative(cursor, operators, () => parseOperation(cursor, level + 1))
}

function parseSign(cursor: Cursor): Expression {
  const { at } = cursor.next
  if (!cursor.accept('-')) return parseSuffixes(cursor)
  const operand = cursor.nested(() => parseSign(cursor))
  if (operand.type === 'value' && isNumber(operand.value)) {
    return { ...operand, value: negative(operand.value), at, text: cursor.query.slice(at, cursor.end) }
  }
  return callExpression(cursor, at, 'negative', operand)
}

/** `total::number`, `address->city`, `items[1].product` */
function parseSuffixes(cursor: Cursor): Expression {
  const { at } = cursor.next
  const example = 'customer->address->city, items[1]->product'
  let node = parseOperand(cursor)
  for (;;) {
    if (cursor.accept('::')) {
      node = castExpression(cursor, at, node)
    } else if (!cursor.isAt('*', 1) && (cursor.accept('->') || cursor.accept('.'))) {
      const names = [cursor.identifier('a field', example)]
      node = callNode(cursor, at, { name: '->', args: [node], names })
    } else if (cursor.accept('[')) {
      const index = parseExpression(cursor)
      cursor.expect(']', example)
      node = callExpression(cursor, at, '[]', node, index)
    } else {
      return node
    }
  }
}

function parseOperand(cursor: Cursor): Expression {
  const { next } = cursor
  const { at, type, text } = next
  const word = type === 'word' ? text.toLowerCase() : ''
  if (cursor.accept('(')) {
    const inner = parseExpression(cursor)
    cursor.expect(')', 'select (total + 1) * 2 from orders')
    return checkSize({ ...inner, at, text: cursor.query.slice(at, cursor.end) })
  }
  if (type === 'text') return literalExpression(cursor, cursor.take().text, at)
  if (type === 'number') return parseNumberOrDuration(cursor)
  if (word === 'interval') return parseTimeSpan(cursor)
  if (TIME_TYPES.has(word) && /^\s*'/.test(cursor.query.slice(next.end))) return parseTimeLiteral(cursor)
  if (CONSTANTS.has(word)) {
    cursor.take()
    return literalExpression(cursor, CONSTANTS.get(word)!, at)
  }
  if (word === 'case') return parseCase(cursor)
  if (cursor.accept('array', '[')) return callExpression(cursor, at, 'array', ...parseList(cursor, ']'))
  if (cursor.accept('struct', '(')) return parseStruct(cursor, at)
  if (cursor.accept('map', '(')) return parseMap(cursor, at)
  if (type === 'word' && word !== 'select' && cursor.isAt('(', 1)) return parseFunctionCall(cursor)
  const isClause = RESERVED_WORDS.has(word) || cursor.isAt('by', 1)
  if ((type !== 'word' && type !== 'name') || isClause) return cursor.fail('an expression', EXAMPLE)
  return parseColumn(cursor)
}

function parseNumberOrDuration(cursor: Cursor): Expression {
  const { at } = cursor.next
  const { text } = cursor.next
  const number = /e/i.test(text) ? Number(text) : withSqlErrors(() => simplify(Decimal.of(text)))
  const ahead = cursor.query.slice(cursor.next.end).match(/^\s+([a-z]+)/i)?.[1]
  if (ahead !== undefined && unitMs(ahead) !== undefined) return parseTimeSpan(cursor)
  cursor.take()
  return literalExpression(cursor, number, at, literalType(text))
}

/** The type of an unsigned numeric literal. */
export function literalType(text: string): SqlType {
  if (/e/i.test(text)) return DOUBLE
  const { precision, scale, unscaled } = Decimal.of(text)
  if (text.includes('.') || unscaled >= 2n ** 63n) return decimal(Math.max(precision, scale), scale)
  return unscaled < 2n ** 31n ? INTEGER : BIGINT
}

function parseStruct(cursor: Cursor, position: number): Expression {
  const example = "struct(name := 'Ann', age := 30)"
  const names: Name[] = []
  const args = cursor.isAt(')')
    ? []
    : cursor.list(() => {
        names.push(cursor.identifier('the name of a field', example))
        cursor.expect(':=', example)
        return parseExpression(cursor)
      })
  cursor.expect(')', example)
  return callNode(cursor, position, { name: 'struct', args, names })
}

function parseMap(cursor: Cursor, position: number): Expression {
  const example = "map('EU' := 1, 'US' := 2)"
  const entry = (): Expression[] => {
    const key = parseExpression(cursor)
    cursor.expect(':=', example)
    return [key, parseExpression(cursor)]
  }
  const args = cursor.isAt(')') ? [] : cursor.list(entry).flat()
  cursor.expect(')', example)
  return callExpression(cursor, position, 'map', ...args)
}

/** An expression, or a lambda: `x => x + 1`, `(sum, x) => sum + x`. */
function parseArgument(cursor: Cursor): Expression {
  const { at } = cursor.next
  const hasBrackets = cursor.isAt('(') && [3, 5, 7].some((end) => cursor.isAt(')', end - 1) && cursor.isAt('=>', end))
  if (!hasBrackets && !cursor.isAt('=>', 1)) return parseExpression(cursor)
  const example = 'transform(totals, x => x * 2)'
  cursor.accept('(')
  const names = cursor.list(() => cursor.identifier('a parameter', example))
  if (hasBrackets) cursor.expect(')', example)
  cursor.expect('=>', example)
  return callNode(cursor, at, { name: 'lambda', args: [parseExpression(cursor)], names })
}

/** `timestamp '2026-03-01 10:00:00'` */
function parseTimeLiteral(cursor: Cursor): Expression {
  const { at, text: type } = cursor.take()
  const { text } = cursor.take()
  if (parseTime(text) === null) {
    throw new SqlError(`'${text}' is not a valid time. Example: '2026-03-01 10:00:00'`, at)
  }
  const to = { kind: type.toUpperCase() as 'TIME' }
  return callNode(cursor, at, { name: 'cast', args: [literalExpression(cursor, text, at)], to })
}

function parseTimeSpan(cursor: Cursor): Expression {
  const { at } = cursor.next
  const ms = parseDuration(cursor, 'where _time > now() - 1 hour')
  return { type: 'duration', ms, at, text: cursor.query.slice(at, cursor.end) }
}

/** `case when total > 100 then 'large' else 'small' end`, also `case region when 'EU' then ...` */
function parseCase(cursor: Cursor): Expression {
  const example = "case when total > 100 then 'large' else 'small' end"
  const { at } = cursor.take()
  const subject = cursor.isAt('when') ? null : parseExpression(cursor)
  const parts: Expression[] = []
  while (cursor.accept('when')) {
    const condition = parseExpression(cursor)
    parts.push(subject === null ? condition : callExpression(cursor, condition.at, '=', subject, condition))
    cursor.expect('then', example)
    parts.push(parseExpression(cursor))
  }
  if (parts.length === 0) cursor.fail('"when"', example)
  if (cursor.accept('else')) parts.push(parseExpression(cursor))
  cursor.expect('end', example)
  return callExpression(cursor, at, 'case', ...parts)
}

function parseFunctionCall(cursor: Cursor): Expression {
  const { at, text } = cursor.take()
  const name = text.toLowerCase()
  cursor.take()
  if (name === 'cast' || name === 'try_cast') {
    const inner = parseExpression(cursor)
    cursor.expect('as', 'cast(total as number)')
    const node = castExpression(cursor, at, inner, name)
    cursor.expect(')', 'cast(total as number)')
    return checkSize({ ...node, text: cursor.query.slice(at, cursor.end) })
  }
  if (name === 'extract') {
    const unit = literalExpression(cursor, cursor.name('a unit of time', 'extract(hour from _time)'))
    cursor.expect('from', 'extract(hour from _time)')
    return callExpression(cursor, at, 'date_part', unit, ...parseList(cursor))
  }
  if (name === 'cube_explode') {
    return callExpression(cursor, at, 'explode', callExpression(cursor, at, 'cube of', ...parseList(cursor)))
  }
  if (TIME_UNIT_FUNCTIONS.has(name)) {
    const unit = literalExpression(cursor, cursor.name('a unit of time', `${name}(days, 1, ...)`))
    cursor.expect(',', `${name}(days, 1, ...)`)
    return callExpression(cursor, at, name, unit, ...parseList(cursor))
  }
  if (cursor.accept('*')) {
    cursor.expect(')', 'select count(*) from orders')
    return callExpression(cursor, at, name)
  }
  const isDistinct = cursor.accept('distinct')
  return checkSize({
    type: 'call',
    name,
    args: parseList(cursor),
    isDistinct,
    at,
    text: cursor.query.slice(at, cursor.end),
  })
}

/** Parses the target type. */
function castExpression(cursor: Cursor, position: number, inner: Expression, name = 'cast'): Expression {
  return callNode(cursor, position, { name, args: [inner], to: parseSqlType(cursor) })
}

/** Parses the arguments up to the closing bracket. */
function parseList(cursor: Cursor, end = ')'): Expression[] {
  const items = cursor.isAt(end) ? [] : cursor.list(parseArgument)
  cursor.expect(end, end === ')' ? 'round(total, 2)' : 'array[1, 2]')
  return items
}

const MAX_PATH_LENGTH = 100

function parseColumn(cursor: Cursor): ColumnExpression {
  const { at, type, text } = cursor.take()
  const path: [string, ...string[]] = [text]
  while (cursor.accept('.')) path.push(cursor.name('a field', 'customer.address.city'))
  if (path.length > MAX_PATH_LENGTH) throw new SqlError(`a qualified name exceeds ${MAX_PATH_LENGTH} parts`, at)
  return { type: 'column', path, isQuoted: type === 'name', at, text: cursor.query.slice(at, cursor.end) }
}

function parseLeftAssociative(cursor: Cursor, operators: readonly string[], next: () => Expression): Expression {
  const { at } = cursor.next
  let left = next()
  for (;;) {
    const operator = operators.find((candidate) => cursor.accept(candidate))
    if (operator === undefined) return left
    left = callExpression(cursor, at, operator, left, next())
  }
}

function negateIf(cursor: Cursor, isNegated: boolean, test: Expression): Expression {
  return isNegated ? callExpression(cursor, test.at, 'not', test) : test
}

function literalExpression(cursor: Cursor, value: Value, position = cursor.end, type?: SqlType): Expression {
  const of = type ?? (value === null ? ANY : typeof value === 'string' ? STRING : BOOLEAN)
  return { type: 'value', value, of, at: position, text: cursor.query.slice(position, cursor.end) }
}

function callExpression(cursor: Cursor, position: number, name: string, ...args: readonly Expression[]): Expression {
  return callNode(cursor, position, { name, args })
}

function callNode(
  cursor: Cursor,
  position: number,
  parts: Pick<CallExpression, 'name' | 'args' | 'to' | 'names'>,
): Expression {
  return checkSize({
    type: 'call',
    ...parts,
    isDistinct: false,
    at: position,
    text: cursor.query.slice(position, cursor.end),
  })
}

/** Later steps recurse over the tree. `between` and `case` use an operand twice, so each level can double its size. */
const MAX_DEPTH = 1000
const MAX_NODES = 100_000
const treeSizes = new WeakMap<Expression, { readonly depth: number; readonly size: number }>()

function checkSize(expression: Expression): Expression {
  if (expression.type !== 'call') return expression
  let [depth, size] = [1, 1]
  for (const operand of expression.args) {
    const inner = treeSizes.get(operand) ?? { depth: 1, size: 1 }
    depth = Math.max(depth, inner.depth + 1)
    size += inner.size
  }
  if (depth > MAX_DEPTH || size > MAX_NODES) {
    throw new SqlError('this expression is too large. Simplify it', expression.at)
  }
  treeSizes.set(expression, { depth, size })
  return expression
}
