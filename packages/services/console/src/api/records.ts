/** Routes for reading records. */

import { validateInput } from '@ottla/http'
import { compileColumns } from '../filter/columns.ts'
import { FilterError } from '../filter/expression.ts'
import { compileFilter } from '../filter/filter.ts'
import { ApiError, type Call, type Route } from '../http/route.ts'
import type { FoundRecords, ProtoUpload, RecordRow, Volume, WholeRecord } from '../record-types.ts'
import { csvLines } from '../records/csv.ts'
import { KEY_WINDOW_PARAMETERS, keyWindowOf } from '../records/key-window.ts'
import { UnreadableError } from '../records/leaders.ts'
import { tail } from '../records/live.ts'
import { merge } from '../records/merge.ts'
import { PROTO_PARAMETERS, ProtoUploadBody } from '../records/proto-uploads.ts'
import { parseNumber, resolveRanges } from '../records/ranges.ts'
import { sizeOfRows } from '../records/row-size.ts'
import { PartitionScan, type ScanOptions } from '../records/scan.ts'
import { SearchNotes } from '../records/search-notes.ts'
import { fetchWholeRecord } from '../records/single-record.ts'
import { resolveMasking, UNMASK_PARAMETER } from '../records/unmask.ts'
import type { SearchJob } from '../search/batches.ts'

const DEFAULT_LIMIT = 500
const MAX_LIMIT = 100_000

const SEARCH_PARAMETERS = {
  filter:
    "A string, or an SQL condition such as `status = 'failed' and total > 1000`. A time without an offset is in UTC",
  columns: 'Fields of the value that each record returns in `fields`, for example `status,customer.city`',
  start: '`newest` (the default, backwards), `oldest`, `offset`, `time`, `group` or `live`',
  at: 'The offset, the time or the group for `start`',
  until: 'Only records before this time, in epoch milliseconds',
  partition: 'Only this partition',
  isolation:
    "`committed` behaves like a read_committed consumer: it omits aborted records, and stops at each partition's first open transaction. Default `uncommitted`",
  limit: `The maximum number of records. Default ${DEFAULT_LIMIT}, or all for an export`,
  after: 'The `next` value of a previous response, to resume that search',
  ...KEY_WINDOW_PARAMETERS,
  ...PROTO_PARAMETERS,
  ...UNMASK_PARAMETER,
}

export const recordRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/topics/{topic}/records',
    permission: 'read',
    operationId: 'searchRecords',
    summary: 'Searches records. Each line contains new matches and the progress',
    query: SEARCH_PARAMETERS,
    responseType: 'FoundRecords',
    isStream: true,
    run: (call) => search(call, false),
  },
  {
    method: 'GET',
    path: '/api/topics/{topic}/export',
    permission: 'read',
    summary: 'Exports matching records in full, one per line',
    query: {
      ...SEARCH_PARAMETERS,
      format: '`csv` exports CSV. The default is newline-delimited JSON',
      without:
        'Partitions that may be omitted, for example `2,5`. The export fails if any other partition cannot be read',
      undecoded: '`skip` omits the records that the filter cannot decode. By default, they make the export fail',
    },
    responseType: 'RecordRow',
    isStream: true,
    run: (call) =>
      call.query.get('format') === 'csv'
        ? csvLines(wholeRecords(call), columnNames(call), { hasWindows: call.query.has('keyWindow') })
        : wholeRecords(call),
  },
  {
    method: 'GET',
    path: '/api/topics/{topic}/records/{partition}/{offset}',
    permission: 'read',
    operationId: 'getRecord',
    summary: 'One record, and which groups have consumed it',
    query: {
      whole: 'Set to 1 to return large values in full',
      ...KEY_WINDOW_PARAMETERS,
      ...PROTO_PARAMETERS,
      ...UNMASK_PARAMETER,
    },
    responseType: 'WholeRecord',
    run: async (call): Promise<WholeRecord> => {
      const { path, query } = call
      const partition = parseNumber(path['partition']!, 'a partition')
      const offset = parseNumber(path['offset']!, 'an offset')
      return await fetchWholeRecord(call, { topic: path['topic']!, partition, offset }, query.get('whole') === '1')
    },
  },
  {
    method: 'GET',
    path: '/api/topics/{topic}/volume',
    permission: 'read',
    summary: 'A histogram of record timestamps',
    query: { since: 'Only records at or after this time, in epoch milliseconds' },
    responseType: 'Volume',
    run: async ({ volumes, watcher, clock, path, query }): Promise<Volume> => {
      const since = query.get('since')
      const name = path['topic']!
      const id = (await watcher.latest()).topics.get(name)?.info.id
      return await volumes.of({ name, id }, clock.now(), since === null ? null : parseNumber(since, 'a time'))
    },
  },
]

export const protoUploadRoute: Route = {
  method: 'POST',
  path: '/api/proto-files',
  permission: 'read',
  summary: 'Parses `.proto` files for searches. The console keeps them in memory for a while, and changes nothing',
  responseType: 'ProtoUpload',
  body: ProtoUploadBody,
  run: async ({ protoUploads, thread, body }): Promise<ProtoUpload> => {
    const upload = protoUploads.add(validateInput(ProtoUploadBody, body).files)
    const messages = await thread.protoMessages(upload).catch(({ message }: Error) => {
      throw new ApiError(400, 'INVALID_SCHEMA', message)
    })
    return { id: upload.id, messages }
  },
}

/** Yields complete, unmasked records. They are for internal use, and must not reach the user. */
export function unmaskedRecords(call: Call): AsyncGenerator<RecordRow> {
  return wholeRecords(call, true)
}

async function* wholeRecords(call: Call, isInternalUse = false): AsyncGenerator<RecordRow> {
  const accepted = (call.query.get('without') ?? '').split(',')
  const mustDecode = Boolean(call.query.get('filter')) && call.query.get('undecoded') !== 'skip'
  for await (const { records, leftOut, undecoded, maskFailure } of search(call, true, isInternalUse)) {
    if (maskFailure !== undefined) {
      throw new ApiError(
        503,
        'UNDECODED',
        `The export needs the schema registry, to mask tagged fields: ${maskFailure}`,
      )
    }
    if (mustDecode && undecoded !== null) {
      const message = `The filter could not decode some values, so matches may be missing. ${undecoded} To export the other records, set \`undecoded=skip\`.`
      throw new ApiError(422, 'UNDECODED', message)
    }
    if (leftOut.some(({ partition }) => !accepted.includes(String(partition)))) {
      const numbers = leftOut.map(({ partition }) => partition).join(',')
      throw new UnreadableError(leftOut, `To export only the other partitions, set \`without=${numbers}\`.`)
    }
    yield* records
  }
}

function search(call: Call, isUntruncated: boolean, isInternalUse = false): AsyncGenerator<FoundRecords> {
  return call.leaders.whileSameTopic(call.path['topic']!, searchByName(call, isUntruncated, isInternalUse))
}

async function* searchByName(call: Call, isUntruncated: boolean, isInternalUse: boolean): AsyncGenerator<FoundRecords> {
  const { kafka, clock, watcher, leaders, thread, searchLimit, path, query, signal } = call
  const topic = path['topic']!
  const filter = query.get('filter') ?? ''
  const columns = columnNames(call)
  checkFilter(filter, columns)
  const start = query.get('start') ?? 'newest'
  const partition = query.has('partition') ? parseNumber(query.get('partition')!, 'a partition') : null
  const defaultLimit = isUntruncated ? Infinity : DEFAULT_LIMIT
  const limit = query.has('limit') ? parseNumber(query.get('limit')!, 'a number of records') : defaultLimit
  if (query.has('limit') && (limit < 1 || limit > MAX_LIMIT)) {
    throw new ApiError(400, 'INVALID_REQUEST', `\`limit\` must be from 1 to ${MAX_LIMIT}`)
  }
  const isBackwards = start === 'newest'
  const isCommitted = wantsCommitted(call)
  const masking = isInternalUse ? { isUnmasked: true } : await resolveMasking(call)
  const keyWindow = keyWindowOf(call)
  const proto = call.protoUploads.choiceOf(query)
  const admin = kafka.admin()
  const times = timeRangeOf(call)
  const notes = new SearchNotes()
  const options: ScanOptions = {
    clock: call.clock,
    engine: kafka.engine,
    leaders,
    search: async (job: SearchJob) => notes.add(await thread.run({ ...job, ...masking, keyWindow, proto, times })),
    startOf: async (partition: number) =>
      (await admin.offsets.list({ topic, partition }, 'start', { signal }))[0]!.offset,
    topic,
    filter,
    columns,
    isUntruncated,
    isBackwards,
    isCommitted,
    searchLimit: { read: (fetch) => call.fetchSlots.runExclusive(() => searchLimit.read(fetch, signal)) },
    charge: searchLimit.memoryAccount(call.user, signal),
    signal,
  }
  const after = query.get('after') ?? ''
  if (start === 'live') {
    if (isUntruncated) throw new ApiError(400, 'INVALID_REQUEST', '`start` cannot be `live` for an export')
    yield* notes.annotate(releaseAfterSend(tail(leaders, clock, options, partition, after), options), filter, true)
    return
  }
  const requested = { topic, start, at: query.get('at') ?? '', partition, after, isCommitted }
  const { ranges, leftOut } = await resolveRanges(leaders, watcher, requested)
  const scans = ranges.map(({ partition, position, end }) => new PartitionScan(options, partition, position, end))
  const lines = releaseAfterSend(merge(scans, leftOut, isBackwards, limit, clock), options)
  yield* notes.annotate(lines, filter, after !== '')
}

/** Timestamps need not increase with offsets, so a range is checked on each record. */
function timeRangeOf({ query }: Call): { from: number; to: number } | null {
  if (!query.has('until')) return null
  const from = query.get('start') === 'time' ? parseNumber(query.get('at') ?? '', 'a time') : -Infinity
  const to = parseNumber(query.get('until')!, 'a time')
  if (to <= from) throw new ApiError(400, 'INVALID_FILTER', 'The end of the time range must be after its start')
  return { from, to }
}

/** Records stay charged until the client has read enough to request the next line. */
async function* releaseAfterSend(
  lines: AsyncIterable<FoundRecords>,
  { charge }: ScanOptions,
): AsyncGenerator<FoundRecords> {
  for await (const line of lines) {
    yield line
    charge(-sizeOfRows(line.records))
  }
}

function wantsCommitted({ query }: Call): boolean {
  const isolation = query.get('isolation') ?? 'uncommitted'
  if (isolation !== 'committed' && isolation !== 'uncommitted') {
    throw new ApiError(400, 'INVALID_REQUEST', '`isolation` must be committed or uncommitted')
  }
  return isolation === 'committed'
}

function columnNames({ query }: Call): string[] {
  return (query.get('columns') ?? '').split(',').filter((column) => column !== '')
}

export function checkFilter(filter: string, columns: readonly string[]): void {
  try {
    compileFilter(filter)
    compileColumns(columns)
  } catch (error) {
    throw error instanceof FilterError ? new ApiError(400, 'INVALID_FILTER', error.message) : error
  }
}
