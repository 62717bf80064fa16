/** The formats of the response to a `select`. */
import { type Column, type JsonObject, jsonText, ksqlText, SqlError, typeText } from '@ottla/sql'
import { EVENTS_TYPE, type QueryEvent } from '@ottla/sql/client'
import type { ServerError } from '../errors.ts'
import type { Output } from '../queries/transient-queries.ts'
import type { BodyWriter } from './body-writer.ts'

export const DELIMITED_TYPE = 'application/vnd.ksqlapi.delimited.v1'
export const V1_TYPE = 'application/vnd.ksql.v1+json'
/** Rows are written in chunks of about this many characters. */
const CHUNK_LENGTH = 64 * 1024
const MAX_TABLE_LENGTH = 1024 * 1024
const MAX_NOTES = 20

export interface FailingOutput extends Output {
  /** For an error after the response has begun. */
  readonly fail: (error: ServerError) => Promise<void>
}

/** Negotiates the response type from the `Accept` header. */
export function negotiateMediaType(path: '/query' | '/query-stream', accept: string): string {
  if (path === '/query-stream' && accept.includes(EVENTS_TYPE)) return EVENTS_TYPE
  if (accept.includes(DELIMITED_TYPE)) return DELIMITED_TYPE
  if (accept.includes(V1_TYPE)) return V1_TYPE
  return path === '/query' || accept.includes('application/json') ? 'application/json' : DELIMITED_TYPE
}

export function createOutput(path: '/query' | '/query-stream', type: string, writer: BodyWriter): FailingOutput {
  if (type === EVENTS_TYPE) return eventOutput(writer)
  return ksqlOutput(
    writer,
    path === '/query' || type === V1_TYPE ? QUERY_FORMAT : QUERY_STREAM_FORMAT,
    type !== DELIMITED_TYPE,
  )
}

/** The message formats of one ksqlDB query API. */
interface MessageFormat {
  readonly header: (queryId: string, columns: readonly Column[], ends: boolean) => object
  readonly row: (values: unknown[], isDeleted: boolean) => object
  readonly last: (isAtLimit: boolean) => object | null
  readonly error: (body: object) => object
}

const QUERY_FORMAT: MessageFormat = {
  header: (queryId, columns, ends) => {
    const schema = columns.map(
      ({ name, type, role }) => `\`${name}\` ${typeText(type)}${ends && role === 'key' ? ' KEY' : ''}`,
    )
    return { header: { queryId, schema: schema.join(', ') } }
  },
  row: (columns, isDeleted) => ({ row: { columns, ...(isDeleted && { tombstone: true }) } }),
  last: (isAtLimit) => ({ finalMessage: isAtLimit ? 'Limit Reached' : 'Query Completed' }),
  error: (errorMessage) => ({ errorMessage }),
}

const QUERY_STREAM_FORMAT: MessageFormat = {
  header: (queryId, columns) => ({
    queryId,
    columnNames: columns.map(({ name }) => name),
    columnTypes: columns.map(({ type }) => typeText(type)),
  }),
  row: (values) => values,
  last: () => null,
  error: (body) => body,
}

function ksqlOutput(writer: BodyWriter, format: MessageFormat, isArray: boolean): FailingOutput {
  let columns: readonly Column[] = []
  let names: ReadonlySet<string> = new Set()
  // Clients parse the array line by line, so each line must be written together with its comma.
  const endsLines = !isArray || format === QUERY_FORMAT
  const item = (value: object): string =>
    endsLines ? `${ksqlText(value)}${isArray ? ',' : ''}\n` : `,\n${ksqlText(value)}`
  const end = (last: object | null): Promise<void> => {
    if (isArray && endsLines) return writer.end(`${ksqlText(last)}]\n`)
    return writer.end((last === null ? '' : item(last)) + (isArray ? ']\n' : ''))
  }
  const textOf = (row: JsonObject): string => {
    const isDeleted = row['_deleted'] === true && !columns.some(({ name }) => name === '_deleted')
    const unknown = Object.keys(row).find((name) => !names.has(name))
    if (unknown !== undefined) {
      throw new SqlError(
        `a row contains field ${JSON.stringify(unknown)}, which is not among the inferred columns. List the columns instead of *, select _value, or declare the topic`,
      )
    }
    const values = columns.map(({ name, role, type }) => {
      const value = isDeleted && role !== 'key' ? null : (row[name] ?? null)
      return type.kind === 'TIMESTAMP' && typeof value === 'string' ? value.replace(/Z$/, '') : value
    })
    return item(format.row(values, isDeleted))
  }
  return {
    begin: (queryId, metadata, ends) => {
      columns = metadata.columns
      names = new Set(['_deleted', ...columns.map(({ name }) => name)])
      const header = format.header(queryId, columns, ends)
      return writer.write((isArray ? '[' : '') + (endsLines ? item(header) : ksqlText(header)))
    },
    rows: async (rows) => {
      for (const part of toChunks(rows, textOf, CHUNK_LENGTH)) await writer.write(part.join(''))
    },
    end: (isAtLimit) => end(format.last(isAtLimit)),
    fail: ({ body }) => end(format.error(body)),
  }
}

function eventOutput(writer: BodyWriter): FailingOutput {
  const send = (event: QueryEvent): Promise<void> => writer.write(`${JSON.stringify(event)}\n`)
  const pendingNotes: string[] = []
  let notes = 0
  return {
    begin: async (queryId, { kind, columns: all, timeKinds }, ends) => {
      const columns = all.map(({ name, type, role }) => ({
        name,
        type: typeText(type),
        role,
        time: timeKinds.get(name) ?? null,
      }))
      await send({ type: 'columns', queryId, kind, columns, ends })
      for (const message of pendingNotes) await send({ type: 'note', message })
    },
    rows: async (rows) => {
      for (const part of toChunks(rows, jsonText, CHUNK_LENGTH)) {
        await writer.write(`{"type":"rows","rows":[${part.join(',')}]}\n`)
      }
    },
    table: ({ rows, total, part }) => {
      const [fitting = []] = toChunks(part === 'latest' ? rows.toReversed() : rows, jsonText, MAX_TABLE_LENGTH)
      if (part === 'latest') fitting.reverse()
      return writer.write(`{"type":"table","total":${total},"part":"${part}","rows":[${fitting.join(',')}]}\n`)
    },
    caughtUp: ({ topic, records, existing }) => send({ type: 'caught up', topic, records, existing }),
    note: (text) => {
      if (++notes > MAX_NOTES + 1) return
      const message = notes > MAX_NOTES ? 'Further warnings are not shown' : text
      if (writer.hasBegun) void send({ type: 'note', message })
      else pendingNotes.push(message)
    },
    end: () => writer.end(''),
    fail: ({ body }) => writer.end(`${JSON.stringify(body)}\n`),
  }
}

function* toChunks(
  rows: readonly JsonObject[],
  textOf: (row: JsonObject) => string,
  limit: number,
): Generator<string[]> {
  let [part, length]: [string[], number] = [[], 0]
  for (const row of rows) {
    const text = textOf(row)
    part.push(text)
    length += text.length
    if (length < limit) continue
    yield part
    ;[part, length] = [[], 0]
  }
  if (part.length > 0) yield part
}
