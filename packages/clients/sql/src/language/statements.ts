import { SqlError, withSourceLocation } from '../errors.ts'
import { Cursor } from './cursor.ts'
import { parseExpression } from './expressions.ts'
import { EXAMPLE, parseSelect, parseSourceName } from './select.ts'
import {
  type ColumnDefinition,
  type Create,
  declaredName,
  type Properties,
  type SourceKind,
  type Statement,
  type StatementBody,
} from './syntax.ts'
import { tokenize } from './tokens.ts'
import { parseSqlType } from './types.ts'
import { Variables } from './variables.ts'

const MAX_COLUMNS = 2000
const CREATE_EXAMPLE =
  "create stream orders (id int key, total double) with (kafka_topic = 'orders', value_format = 'json')"
const INSERT_EXAMPLE = 'insert into orders (id, total) values (1, 12.5)'
const SET_EXAMPLE = "set 'auto.offset.reset' = 'earliest'"
const DESCRIBE_HINT = 'Use `describe NAME` or `explain ID` for details'
/** Unsupported ksqlDB statements by their leading keywords, with an alternative. */
const UNSUPPORTED_STATEMENTS: Readonly<Record<string, string | null>> = {
  alter: 'Use `create or replace`',
  assert: null,
  print: 'A query can read any topic: select _key, _value from orders emit changes',
  'run script': 'Use `ottla sql -f FILE`',
  'create type': null,
  'create source connector': 'Use `ottla connect create`',
  'create sink connector': 'Use `ottla connect create`',
  'show connectors': 'Use `ottla connect ls`',
  'show properties': 'Each setting has its default, unless `set` or the request changes it',
  'show streams extended': DESCRIBE_HINT,
  'show tables extended': DESCRIBE_HINT,
  'show queries extended': DESCRIBE_HINT,
  'show topics extended': 'Use `ottla topic describe`',
}

/** Parses one statement. Throws SqlError. */
export function parse(text: string): Statement {
  return withSourceLocation(text, () => parseStatement(text))
}

/**
 * Parses semicolon-separated statements and substitutes variables in their `text`. `define` and `undefine` update
 * `values`, which is keyed by upper-case name, and are omitted from the result. Throws SqlError with the location in
 * the script.
 */
export function parseScript(
  script: string,
  values: Map<string, string> = new Map(),
  maxTokens: number = Infinity,
): Statement[] {
  const variables = new Variables(values)
  return withSourceLocation(script, () => {
    const statements: Statement[] = []
    let [from, to] = [-1, 0]
    for (const { type, text, at, end } of tokenize(script, maxTokens)) {
      if (type !== 'end' && (type !== 'symbol' || text !== ';')) {
        ;[from, to] = [from < 0 ? at : from, end]
      } else if (from >= 0) {
        const substituted = withErrorOffset(from, () => variables.substitute(script.slice(from, to)))
        withErrorOffset(
          from,
          () =>
            variables.define(substituted.text) ||
            statements.push(withVariables(parseStatement(substituted.text), variables)),
          substituted.originalOffset,
        )
        from = -1
      }
    }
    return statements
  })
}

/** Variables exist only while a script is parsed, so `show variables` carries its own result. */
function withVariables(statement: Statement, variables: Variables): Statement {
  return 'variables' in statement ? { ...statement, variables: variables.list() } : statement
}

function withErrorOffset<T>(by: number, work: () => T, originalOffset = (offset: number): number => offset): T {
  try {
    return work()
  } catch (error) {
    throw error instanceof SqlError && error.at !== null
      ? new SqlError(error.message, originalOffset(error.at) + by)
      : error
  }
}

function parseStatement(text: string): Statement {
  const cursor = new Cursor(text)
  const body = parseBody(cursor)
  cursor.accept(';')
  if (cursor.next.type !== 'end') cursor.fail('the end of the query', body.type === 'create' ? CREATE_EXAMPLE : EXAMPLE)
  return { ...body, text }
}

function parseBody(cursor: Cursor): StatementBody {
  if (cursor.isAt('select')) return { type: 'select', select: parseSelect(cursor) }
  rejectUnsupported(cursor)
  if (cursor.accept('create')) return parseCreate(cursor)
  if (cursor.accept('insert', 'into')) return parseInsert(cursor)
  if (cursor.accept('show') || cursor.accept('list')) return parseShow(cursor)
  if (cursor.accept('drop')) {
    const kind = parseSourceKind(cursor, 'drop table sales')
    const ifExists = cursor.accept('if', 'exists')
    return {
      type: 'drop',
      kind,
      ifExists,
      name: parseSourceName(cursor),
      deletesTopic: cursor.accept('delete', 'topic'),
    }
  }
  if (cursor.accept('describe')) return parseDescribe(cursor)
  if (cursor.accept('explain')) {
    if (!['select', 'create', 'insert'].some((word) => cursor.isAt(word))) {
      return { type: 'explain', subject: parseSourceName(cursor) }
    }
    const { at } = cursor.next
    while (cursor.next.type !== 'end') cursor.take()
    return { type: 'explain', subject: withErrorOffset(at, () => parseStatement(cursor.query.slice(at))) }
  }
  const action = (['terminate', 'pause', 'resume'] as const).find((keyword) => cursor.accept(keyword))
  if (action !== undefined) return { type: action, id: cursor.accept('all') ? null : parseSourceName(cursor) }
  if (cursor.accept('unset')) return { type: 'set', name: cursor.text('a setting', SET_EXAMPLE), value: null }
  if (cursor.accept('set')) {
    const name = cursor.text('a setting', SET_EXAMPLE)
    cursor.expect('=', SET_EXAMPLE)
    return { type: 'set', name, value: cursor.text('a value in quotes', SET_EXAMPLE) }
  }
  return cursor.fail(
    '"select", "create", "insert", "show", "describe", "explain", "drop", "pause", "resume" or "terminate"',
    EXAMPLE,
  )
}

function parseDescribe(cursor: Cursor): StatementBody {
  // `extended` is accepted but has no effect, because descriptions are always complete.
  cursor.accept('extended')
  const name = parseSourceName(cursor)
  cursor.accept('extended')
  const namesFunction = name.text.toLowerCase() === 'function' && cursor.next.type !== 'end' && !cursor.isAt(';')
  return namesFunction ? { type: 'describe function', name: parseSourceName(cursor) } : { type: 'describe', name }
}

function rejectUnsupported(cursor: Cursor): void {
  const isAt = (word: string, ahead: number): boolean =>
    cursor.isAt(word, ahead) || (word === 'show' && cursor.isAt('list'))
  const [words, advice] = Object.entries(UNSUPPORTED_STATEMENTS).find(([first]) => first.split(' ').every(isAt)) ?? []
  if (words === undefined) return
  throw new SqlError(`ksqlDB's statement "${words}" is not supported${advice ? `. ${advice}` : ''}`, cursor.next.at)
}

function parseShow(cursor: Cursor): StatementBody {
  const all = ['streams', 'tables', 'topics', 'all topics', 'queries', 'functions', 'variables'] as const
  const what = all.find((keyword) => cursor.accept(...keyword.split(' ')))
  if (what === undefined) return cursor.fail(all.map((keyword) => `"${keyword}"`).join(' or '), 'show topics')
  return what === 'variables' ? { type: 'show', what, variables: [] } : { type: 'show', what }
}

function parseSourceKind(cursor: Cursor, example: string): SourceKind {
  return (
    (['stream', 'table'] as const).find((keyword) => cursor.accept(keyword)) ??
    cursor.fail('"table" or "stream"', example)
  )
}

function parseCreate(cursor: Cursor): Create {
  const replaces = cursor.accept('or', 'replace')
  const isReadOnly = cursor.accept('source')
  const kind = parseSourceKind(cursor, CREATE_EXAMPLE)
  const ifExists = cursor.accept('if', 'not', 'exists') ? 'skip' : replaces ? 'replace' : 'fail'
  const name = parseSourceName(cursor)
  const columns = cursor.accept('(') ? parseBracketedList(cursor, CREATE_EXAMPLE, () => parseColumn(cursor, kind)) : []
  const properties = parseProperties(cursor)
  const hasQuery = columns.length === 0 && !isReadOnly && cursor.accept('as')
  return {
    type: 'create',
    kind,
    name,
    ifExists,
    isReadOnly,
    columns,
    properties,
    select: hasQuery ? parseSelect(cursor) : null,
  }
}

function parseColumn(cursor: Cursor, kind: SourceKind): ColumnDefinition {
  const name = declaredName(cursor.identifier('the name of a column', CREATE_EXAMPLE))
  const type = parseSqlType(cursor)
  const { at } = cursor.next
  const isPrimary = cursor.accept('primary', 'key')
  if (isPrimary || cursor.accept('key')) {
    if (isPrimary === (kind === 'table')) return { name, type, role: 'key' }
    throw new SqlError('use PRIMARY KEY for a table, and KEY for a stream', at)
  }
  if (cursor.accept('headers')) return { name, type, role: 'header' }
  if (!cursor.accept('header', '(')) return { name, type, role: 'value' }
  const header = cursor.text('the key of a header', "trace bytes header('trace')")
  cursor.expect(')', "trace bytes header('trace')")
  return { name, type, role: 'header', header }
}

function parseProperties(cursor: Cursor): Properties {
  if (!cursor.accept('with', '(')) return {}
  const seen = new Set<string>()
  const property = (): [string, string] => {
    const { at } = cursor.next
    const name = (
      cursor.next.type === 'text' ? cursor.take().text : cursor.name('a property', CREATE_EXAMPLE)
    ).toUpperCase()
    if (seen.has(name)) throw new SqlError(`duplicate property ${name} in the WITH clause`, at)
    seen.add(name)
    cursor.expect('=', CREATE_EXAMPLE)
    const sign = cursor.accept('-') ? '-' : ''
    const isValue = ['text', 'number'].includes(cursor.next.type) || cursor.isAt('true') || cursor.isAt('false')
    return [name, isValue ? sign + cursor.take().text : cursor.fail('a value in quotes, or a number', CREATE_EXAMPLE)]
  }
  return Object.fromEntries(parseBracketedList(cursor, CREATE_EXAMPLE, property))
}

function parseInsert(cursor: Cursor): StatementBody {
  const name = parseSourceName(cursor)
  if (cursor.isAt('with') || cursor.isAt('select')) {
    return { type: 'insert select', name, properties: parseProperties(cursor), select: parseSelect(cursor) }
  }
  const columns = cursor.accept('(')
    ? parseBracketedList(cursor, INSERT_EXAMPLE, () => cursor.identifier('a column', INSERT_EXAMPLE))
    : []
  cursor.expect('values', INSERT_EXAMPLE)
  cursor.expect('(', INSERT_EXAMPLE)
  return { type: 'insert values', name, columns, values: parseBracketedList(cursor, INSERT_EXAMPLE, parseExpression) }
}

/** Parses a list and its closing bracket. */
function parseBracketedList<T>(cursor: Cursor, example: string, read: (cursor: Cursor) => T): T[] {
  const all = cursor.list(read)
  if (all.length > MAX_COLUMNS) throw new SqlError(`a list can have at most ${MAX_COLUMNS} entries`, cursor.next.at)
  cursor.expect(')', example)
  return all
}
