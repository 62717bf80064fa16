import { SqlError } from '../errors.ts'
import type { Cursor } from './cursor.ts'
import { parseDuration } from './durations.ts'
import { parseExpression } from './expressions.ts'
import {
  type Expression,
  isStar,
  type Join,
  type Name,
  type Order,
  type Select,
  type SelectItem,
  type SourceName,
  type Star,
  type Start,
} from './syntax.ts'
import { parseWindow } from './windows.ts'

export const EXAMPLE = 'select region, total from orders where total > 100'
const MAX_JOINS = 32
const JOIN_EXAMPLE = 'from orders o join customers c on o.customer = c._key'
const WITHIN_EXAMPLE = 'join payments p within 1 hour grace period 5 minutes on o.id = p.id'
const CLAUSE_KEYWORDS = new Set(
  'where limit from emit join left right full inner on within group partition order having window'.split(' '),
)

export function parseSelect(cursor: Cursor): Select {
  cursor.expect('select', EXAMPLE)
  const isDistinct = cursor.accept('distinct')
  const items = cursor.list(parseSelectItem)
  cursor.expect('from', EXAMPLE)
  const from = parseSource(cursor)
  const start = parseStart(cursor)
  const joins = parseJoins(cursor)
  const clauses = parseClauses(cursor)
  if (isDistinct && clauses.groupBy.length === 0) {
    clauses.groupBy = items.map((item) =>
      isStar(item) ? cursor.fail('a list of columns', 'select distinct region') : item.expression,
    )
  }
  const aliases = { groupBy: groupByAliases(items), orderBy: orderByAliases(items) }
  const groupBy = clauses.groupBy.map((expression) => resolveSelectItem(expression, items, aliases.groupBy))
  const orderBy = clauses.orderBy.map((ordering) => ({
    ...ordering,
    expression: resolveSelectItem(ordering.expression, items, aliases.orderBy),
  }))
  return { items, from, start, joins, ...clauses, groupBy, orderBy }
}

/** `group by 1` and `order by name` can mean a column of the result. */
function resolveSelectItem(expression: Expression, items: Select['items'], findAlias: AliasLookup): Expression {
  const { type, text } = expression
  if (type === 'value' && typeof expression.value === 'number') {
    const item = items[expression.value - 1]
    // In ksqlDB, `select 1, count(*) ... group by 1` groups by a constant. Position 1 resolves to that constant.
    if (item === undefined || isStar(item)) {
      throw new SqlError(`position ${text} is not in the SELECT list`, expression.at)
    }
    return item.expression
  }
  return (type === 'column' ? findAlias(expression) : undefined) ?? expression
}

type AliasLookup = (column: Extract<Expression, { type: 'column' }>) => Expression | undefined

/** Matches case exactly, so that stored queries keep their keys. */
function groupByAliases(items: Select['items']): AliasLookup {
  const aliases = items.flatMap((item) =>
    isStar(item) || item.name === null ? [] : [[item.name.text, item.expression] as const],
  )
  const keys = new Map(aliases.filter(([name, value]) => !referencesColumn(value, name)).reverse())
  return ({ text }) => keys.get(text)
}

/** Ignores case, as column names do. Among result columns that differ only in case, the same spelling wins. */
function orderByAliases(items: Select['items']): AliasLookup {
  // A column without an alias maps to undefined, which leaves its name to the sources.
  const quoted = new Map<string, Expression | undefined>()
  const unquoted = new Map<string, Expression | undefined>()
  for (const item of items) {
    if (isStar(item)) continue
    const { name, expression } = item
    if (name !== null) {
      ;(name.isQuoted ? quoted : unquoted).set(name.text, expression)
    } else if (expression.type === 'column' && expression.path.length === 1) {
      ;(isQuoted(expression) ? quoted : unquoted).set(expression.path[0], undefined)
    }
  }
  const upperCase = new Map([...quoted, ...unquoted].map(([name, value]) => [name.toUpperCase(), value]))
  return (column) => {
    if (column.path.length > 1) return undefined
    const [name] = column.path
    const exact = (isQuoted(column) ? [quoted, unquoted] : [unquoted, quoted]).find((names) => names.has(name))
    return exact === undefined ? upperCase.get(name.toUpperCase()) : exact.get(name)
  }
}

function isQuoted({ text }: Expression): boolean {
  return /[`"]/.test(text)
}

/** In `select id as key, as_value(id) as id ... group by id`, `id` refers to the source column. */
function referencesColumn(expression: Expression, name: string): boolean {
  if (expression.type === 'column') return expression.path.at(-1)!.toUpperCase() === name.toUpperCase()
  return expression.type === 'call' && expression.args.some((arg) => referencesColumn(arg, name))
}

type Clauses = { -readonly [C in Exclude<keyof Select, 'items' | 'from' | 'start' | 'joins'>]: Select[C] }

/** The clauses can come in any order. */
function parseClauses(cursor: Cursor): Clauses {
  const clauses: Clauses = {
    where: null,
    window: null,
    groupBy: [],
    having: null,
    orderBy: [],
    partitionBy: [],
    emit: null,
    limit: null,
  }
  const seen = new Set<string>()
  const acceptClause = (...words: readonly string[]): boolean => {
    const { at } = cursor.next
    if (!cursor.accept(...words)) return false
    if (seen.has(words[0]!)) throw new SqlError(`duplicate "${words[0]}" clause`, at)
    seen.add(words[0]!)
    return true
  }
  for (;;) {
    if (acceptClause('where')) clauses.where = parseExpression(cursor)
    else if (acceptClause('window')) clauses.window = parseWindow(cursor)
    else if (acceptClause('group', 'by')) clauses.groupBy = parseKeyExpressions(cursor)
    else if (acceptClause('partition', 'by')) clauses.partitionBy = parseKeyExpressions(cursor)
    else if (acceptClause('having')) clauses.having = parseExpression(cursor)
    else if (acceptClause('order', 'by')) clauses.orderBy = cursor.list(parseOrderItem)
    else if (acceptClause('limit')) clauses.limit = parseLimit(cursor)
    else if (acceptClause('emit', 'final')) clauses.emit = 'final'
    else if (acceptClause('emit', 'changes')) clauses.emit = 'changes'
    else return clauses
  }
}

function parseKeyExpressions(cursor: Cursor): Expression[] {
  const isTuple = cursor.isAtTuple() && cursor.accept('(')
  const expressions = cursor.list(parseExpression)
  if (isTuple) cursor.expect(')', 'group by (region, product)')
  return expressions
}

function parseOrderItem(cursor: Cursor): Order {
  const value = parseExpression(cursor)
  const isDescending = cursor.accept('desc')
  if (!isDescending) cursor.accept('asc')
  return { expression: value, isDescending }
}

function parseSelectItem(cursor: Cursor): SelectItem | Star {
  const { at } = cursor.next
  if (cursor.accept('*')) return { source: null, struct: null, at }
  if (cursor.isAt('.', 1) && cursor.isAt('*', 2)) {
    const source = cursor.name('a source', 'select o.* from orders o')
    cursor.accept('.', '*')
    return { source, struct: null, at }
  }
  const value = parseExpression(cursor)
  if (cursor.accept('->', '*')) return { source: null, struct: value, at }
  return { expression: value, name: parseAlias(cursor, 'select total * 2 as double') }
}

function parseAlias(cursor: Cursor, example: string): Name | null {
  const { type, text } = cursor.next
  const isName = type === 'name' || (type === 'word' && !CLAUSE_KEYWORDS.has(text.toLowerCase()))
  return cursor.accept('as') || isName ? cursor.identifier('a name', example) : null
}

function parseSource(cursor: Cursor): SourceName {
  const isTable = cursor.accept('table')
  const name = parseSourceName(cursor)
  return { name, alias: parseAlias(cursor, 'from orders as o') ?? name, isTable }
}

function parseJoins(cursor: Cursor): Join[] {
  const joins: Join[] = []
  for (;;) {
    const outer = (['left', 'right', 'full'] as const).find(
      (side) => cursor.accept(side, 'outer', 'join') || cursor.accept(side, 'join'),
    )
    if (outer === undefined && !cursor.accept('inner', 'join') && !cursor.accept('join')) return joins
    if (joins.length === MAX_JOINS) throw new SqlError(`a query can have at most ${MAX_JOINS} joins`, cursor.next.at)
    const joined = parseSource(cursor)
    const within = cursor.accept('within') ? parseWithin(cursor) : null
    cursor.expect('on', JOIN_EXAMPLE)
    joins.push({ source: joined, type: outer ?? 'inner', within, on: parseExpression(cursor) })
  }
}

function parseWithin(cursor: Cursor): Join['within'] {
  const hasBothBounds = cursor.accept('(')
  const beforeMs = parseDuration(cursor, WITHIN_EXAMPLE)
  if (hasBothBounds) cursor.expect(',', 'within (1 hour, 2 hours)')
  const afterMs = hasBothBounds ? parseDuration(cursor, WITHIN_EXAMPLE) : beforeMs
  if (hasBothBounds) cursor.expect(')', 'within (1 hour, 2 hours)')
  return { beforeMs, afterMs, graceMs: cursor.accept('grace', 'period') ? parseDuration(cursor, WITHIN_EXAMPLE) : null }
}

/** Names of topics may contain `-` and `.`, so they can be several tokens without a space between them. */
export function parseSourceName(cursor: Cursor): Name {
  const { type, at } = cursor.next
  if (type !== 'name' && type !== 'word' && type !== 'number') return cursor.fail('the name of a topic', EXAMPLE)
  const { text } = cursor.take()
  if (type === 'name') return { text, isQuoted: true, at }
  while (cursor.next.at === cursor.end && /^[\w.-]+$/.test(cursor.next.text) && cursor.next.type !== 'name') {
    cursor.take()
  }
  return { text: cursor.query.slice(at, cursor.end), isQuoted: false, at }
}

function parseStart(cursor: Cursor): Start | null {
  if (!cursor.accept('from')) return null
  if (cursor.accept('beginning')) return 'beginning'
  if (cursor.accept('now')) return 'now'
  const example = 'from orders from beginning, from orders from now, or from orders from 1 hour ago'
  const agoMs = parseDuration(cursor, example)
  cursor.expect('ago', example)
  return { agoMs }
}

function parseLimit(cursor: Cursor): number {
  const { at } = cursor.next
  const count = cursor.number('a number', 'limit 10')
  if (!Number.isInteger(count) || count < 1) throw new SqlError('LIMIT must be a positive integer', at)
  return count
}
