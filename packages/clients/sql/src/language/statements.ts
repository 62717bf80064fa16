import { SqlError, withPlace } from '../errors.ts'
import { Cursor } from './cursor.ts'
import { duration } from './durations.ts'
import { expression } from './expressions.ts'
import type { Expression, Join, Order, Select, SelectItem, SourceName, Start, Statement } from './syntax.ts'
import { window } from './windows.ts'

const EXAMPLE = 'select region, total from orders where total > 100'
const JOIN = 'from orders o join customers c on o.customer = c._key'
const CREATE = 'create table sales as select region, sum(total) from orders group by region'
const CLAUSES = new Set([
  'where',
  'limit',
  'from',
  'emit',
  'join',
  'left',
  'inner',
  'on',
  'group',
  'order',
  'having',
  'window',
])

/** Throws SqlError. */
export function parse(query: string): Statement {
  return withPlace(query, () => {
    const cursor = new Cursor(query)
    const statement = statementOf(cursor)
    cursor.accept(';')
    if (cursor.next.type !== 'end') cursor.fail('the end of the query', EXAMPLE)
    return statement
  })
}

function statementOf(cursor: Cursor): Statement {
  if (cursor.sees('select')) return { type: 'select', select: select(cursor) }
  if (cursor.accept('show')) {
    // Every topic can be read as a stream and as a table.
    if (['tables', 'streams', 'topics'].some((word) => cursor.accept(word))) return { type: 'show' }
    return cursor.fail('"tables", "streams" or "topics"', 'show tables')
  }
  const isCreate = cursor.accept('create')
  if (!isCreate && !cursor.accept('drop')) return cursor.fail('"select", "create", "drop" or "show"', EXAMPLE)
  const example = isCreate ? CREATE : 'drop table sales'
  const kind = (['stream', 'table'] as const).find((one) => cursor.accept(one))
  if (kind === undefined) return cursor.fail('"table" or "stream"', example)
  const name = topicName(cursor)
  if (!isCreate) return { type: 'drop', name }
  cursor.expect('as', example)
  return { type: 'create', kind, name, select: select(cursor) }
}

function select(cursor: Cursor): Select {
  cursor.expect('select', EXAMPLE)
  const isDistinct = cursor.accept('distinct')
  const items: (SelectItem | '*')[] = []
  do items.push(cursor.accept('*') ? '*' : item(cursor))
  while (cursor.accept(','))
  cursor.expect('from', EXAMPLE)
  const from = source(cursor)
  const start = startOf(cursor)
  const joins = joinsOf(cursor)
  const clauses = clausesOf(cursor)
  if (isDistinct && clauses.groupBy.length === 0) {
    clauses.groupBy = items.map((one) =>
      one === '*' ? cursor.fail('a list of columns', 'select distinct region') : one.expression,
    )
  }
  const groupBy = clauses.groupBy.map((one) => meant(one, items))
  const orderBy = clauses.orderBy.map((one) => ({ ...one, expression: meant(one.expression, items) }))
  return withWindow({ items, from, start, joins, ...clauses, groupBy, orderBy })
}

/** The result of a window needs the time of the window. */
function withWindow(select: Select): Select {
  const { items, window, orderBy } = select
  const start = { type: 'column', path: ['window_start'], isQuoted: false, at: 0, text: 'window_start' } as const
  const isStart = (item: SelectItem | '*'): boolean => item !== '*' && item.expression.text.toLowerCase() === start.text
  if (window === null) return select
  return {
    ...select,
    items: items.some(isStart) ? items : [{ expression: start, name: null }, ...items],
    orderBy: [...orderBy, { expression: start, isDescending: false }],
  }
}

/** `group by 1` and `order by name` can mean a column of the result. */
function meant(expression: Expression, items: Select['items']): Expression {
  const named = items.filter((item) => item !== '*')
  const { type, text } = expression
  if (type === 'value' && typeof expression.value === 'number') {
    const item = items[expression.value - 1]
    if (item === undefined || item === '*') throw new SqlError(`the query has no column number ${text}`, expression.at)
    return item.expression
  }
  return (type === 'column' ? named.find(({ name }) => name === text)?.expression : undefined) ?? expression
}

type Clauses = { -readonly [C in Exclude<keyof Select, 'items' | 'from' | 'start' | 'joins'>]: Select[C] }

/** The clauses can come in any order. */
function clausesOf(cursor: Cursor): Clauses {
  const clauses: Clauses = {
    where: null,
    window: null,
    groupBy: [],
    having: null,
    orderBy: [],
    isFinal: false,
    limit: null,
  }
  const seen = new Set<string>()
  const begins = (...words: readonly string[]): boolean => {
    const { at } = cursor.next
    if (!cursor.accept(...words)) return false
    if (seen.has(words[0]!)) throw new SqlError(`the query has "${words[0]}" twice`, at)
    seen.add(words[0]!)
    return true
  }
  for (;;) {
    if (begins('where')) clauses.where = expression(cursor)
    else if (begins('window')) clauses.window = window(cursor)
    else if (begins('group', 'by')) clauses.groupBy = listOf(cursor, expression)
    else if (begins('having')) clauses.having = expression(cursor)
    else if (begins('order', 'by')) clauses.orderBy = listOf(cursor, order)
    else if (begins('limit')) clauses.limit = limit(cursor)
    else if (begins('emit', 'final')) clauses.isFinal = true
    // ksqlDB needs this to say that a query goes on. Here, every query does.
    else if (!begins('emit', 'changes')) return clauses
  }
}

function listOf<T>(cursor: Cursor, read: (cursor: Cursor) => T): T[] {
  const all: T[] = []
  do all.push(read(cursor))
  while (cursor.accept(','))
  return all
}

function order(cursor: Cursor): Order {
  const value = expression(cursor)
  const isDescending = cursor.accept('desc')
  if (!isDescending) cursor.accept('asc')
  return { expression: value, isDescending }
}

function item(cursor: Cursor): SelectItem {
  const value = expression(cursor)
  const { next } = cursor
  if (cursor.accept('as')) return { expression: value, name: cursor.name('a name', 'select total * 2 as double') }
  const isName = next.type === 'name' || (next.type === 'word' && !CLAUSES.has(next.text.toLowerCase()))
  return { expression: value, name: isName ? cursor.take().text : null }
}

function source(cursor: Cursor): SourceName {
  const isTable = cursor.sees('table') && cursor.accept('table')
  const { at } = cursor.next
  const topic = topicName(cursor)
  const { next } = cursor
  if (cursor.accept('as')) return { topic, alias: cursor.name('a short name', 'from orders as o'), isTable, at }
  const isAlias = next.type === 'name' || (next.type === 'word' && !CLAUSES.has(next.text.toLowerCase()))
  return { topic, alias: isAlias ? cursor.take().text : topic, isTable, at }
}

function joinsOf(cursor: Cursor): Join[] {
  const joins: Join[] = []
  for (;;) {
    const isLeft = cursor.accept('left', 'outer', 'join') || cursor.accept('left', 'join')
    if (!isLeft && !cursor.accept('inner', 'join') && !cursor.accept('join')) return joins
    const joined = source(cursor)
    cursor.expect('on', JOIN)
    joins.push({ source: joined, isLeft, on: expression(cursor) })
  }
}

/** Names of topics may contain `-` and `.`, so they can be several tokens without a space between them. */
function topicName(cursor: Cursor): string {
  const { next } = cursor
  if (next.type === 'name') return cursor.take().text
  if (next.type !== 'word' && next.type !== 'number') return cursor.fail('the name of a topic', EXAMPLE)
  const { at } = cursor.take()
  while (cursor.next.at === cursor.end && /^[\w.-]+$/.test(cursor.next.text) && cursor.next.type !== 'name')
    cursor.take()
  return cursor.query.slice(at, cursor.end)
}

function startOf(cursor: Cursor): Start {
  if (cursor.accept('from', 'beginning') || !cursor.accept('from')) return 'beginning'
  if (cursor.accept('now')) return 'now'
  const example = 'from orders from beginning, from orders from now, or from orders from 1 hour ago'
  const agoMs = duration(cursor, example)
  cursor.expect('ago', example)
  return { agoMs }
}

function limit(cursor: Cursor): number {
  const { at } = cursor.next
  const count = cursor.number('a number', 'limit 10')
  if (!Number.isInteger(count) || count < 1) throw new SqlError('`limit` needs an integer from 1 on', at)
  return count
}
