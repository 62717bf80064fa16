/** The state of a record search, which loads more as the user scrolls. */
import { type ReadonlySignal, type Signal, useSignal } from '@preact/signals'
import { useEffect, useRef } from 'preact/hooks'
import type { PartitionRow } from '../../../src/api-types.ts'
import type { FoundRecords, RecordOutcome, RecordRow, SkippedPartition } from '../../../src/record-types.ts'
import { mergeSkipped } from '../../../src/records/left-out.ts'
import type { CallError } from '../../state/api.ts'
import { readLines } from '../../state/lines.ts'

export interface SearchState {
  /** In display order. */
  readonly records: readonly RecordRow[]
  /** New records, held back while the user reads older ones. */
  readonly pending: readonly RecordRow[]
  readonly isRunning: boolean
  readonly searched: number
  readonly perSecond: number
  readonly reached: number | null
  readonly skipped: number
  readonly leftOut: readonly SkippedPartition[]
  readonly undecoded: string | null
  readonly isMasked: boolean
  readonly maskFailure: string | null
  readonly understood: string | null
  /** True if a found record belongs to a transaction. */
  readonly hasTransactions: boolean
  /** The continuation cursor. Empty when the search is complete. */
  readonly next: string
  readonly error: CallError | null
}

export interface SearchControl {
  readonly search: ReadonlySignal<SearchState>
  readonly stop: () => void
  readonly loadMore: () => void
  readonly showPending: () => void
  /** Removes the records that a purge or retention has deleted since they were found. */
  readonly dropDeleted: (partitions: readonly PartitionRow[]) => void
}

export function recordPosition({ partition, offset }: Pick<RecordRow, 'partition' | 'offset'>): string {
  return `${partition}:${offset}`
}

const INITIAL_STATE: SearchState = {
  records: [],
  pending: [],
  isRunning: true,
  searched: 0,
  perSecond: 0,
  reached: null,
  skipped: 0,
  leftOut: [],
  undecoded: null,
  isMasked: false,
  maskFailure: null,
  understood: null,
  hasTransactions: false,
  next: '',
  error: null,
}
/** The maximum number of records retained while tailing. */
const MAX_LIVE_RECORDS = 50_000
const FIRST_PAGE_SIZE = 200
const PAGE_SIZE = 5000

/**
 * `path` contains every search parameter except the cursor and `columns`, and null disables the search. While
 * `isReading` returns true, new records are held back so that the page does not move.
 */
export function useSearch(
  path: string | null,
  columns: string,
  isLive: boolean,
  isReading: () => boolean,
): SearchControl {
  const search = useSignal<SearchState>(INITIAL_STATE)
  const activeController = useRef(new AbortController())
  /** Where the live search of `path` continues. */
  const tail = useRef({ path, next: '' })

  const run = async (after: string): Promise<void> => {
    const controller = new AbortController()
    activeController.current.abort()
    activeController.current = controller
    const before = after === '' ? INITIAL_STATE : search.value
    const begin = performance.now()
    const change = (part: Partial<SearchState>): void => {
      if (activeController.current === controller) search.value = { ...search.value, ...part }
    }
    search.value = { ...before, isRunning: true, error: null }
    try {
      const limit = after === '' ? FIRST_PAGE_SIZE : PAGE_SIZE
      const url = `${path!}${columns}&limit=${limit}&after=${after}`
      await readLines<FoundRecords>(url, { signal: controller.signal }, (found) => {
        if (isLive) tail.current = { path, next: found.next }
        change({
          ...(isLive
            ? withNewest(applyOutcomes(search.value, found.decided ?? []), found.records, isReading())
            : { records: [...search.value.records, ...found.records], next: found.next }),
          ...progressOf(before, search.value, found),
          perSecond: (found.searched / Math.max(1, performance.now() - begin)) * 1000,
        })
      })
      change({ isRunning: false })
    } catch (error) {
      change({ isRunning: false, error: error as CallError })
    }
  }

  useEffect(() => {
    if (tail.current.path !== path) tail.current = { path, next: '' }
    if (path === null) search.value = { ...INITIAL_STATE, isRunning: false }
    else void run(tail.current.next)
    // A new live search would not find the listed records again, so they stay.
    if (tail.current.next !== '') void rereadColumns(search, `${path!}${columns}`, activeController.current.signal)
    return () => activeController.current.abort()
  }, [path, columns])

  return {
    search,
    stop: () => {
      activeController.current.abort()
      search.value = { ...search.value, isRunning: false }
    },
    loadMore: () => {
      if (!search.value.isRunning && search.value.next !== '' && search.value.error === null) {
        void run(search.value.next)
      }
    },
    showPending: () => {
      search.value = { ...search.value, ...withNewest(search.value, [], false) }
    },
    dropDeleted: (partitions) => void (search.value = withoutDeleted(search.value, partitions)),
  }
}

/** `before` is the state at the start of the request that has sent `found`. */
function progressOf(before: SearchState, current: SearchState, found: FoundRecords): Partial<SearchState> {
  return {
    searched: before.searched + found.searched,
    reached: found.reached,
    skipped: before.skipped + found.skipped,
    leftOut: mergeSkipped(before.leftOut, found.leftOut),
    undecoded: before.undecoded ?? found.undecoded,
    isMasked: current.isMasked || found.isMasked === true,
    maskFailure: before.maskFailure ?? found.maskFailure ?? null,
    understood: found.understood ?? null,
    hasTransactions: current.hasTransactions || found.records.some((record) => record.transaction !== undefined),
  }
}

/** Searches the records of a live list again. After a failure, their cells say that they were not read. */
async function rereadColumns(search: Signal<SearchState>, livePath: string, signal: AbortSignal): Promise<void> {
  const listed = [...search.value.pending, ...search.value.records].sort((a, b) => Number(b.offset) - Number(a.offset))
  if (listed.length === 0) return
  search.value = mapRecords(search.value, (record) => ({ ...record, fields: [] }))
  const starts = new Map(listed.map(({ partition, offset }) => [partition, `${partition}:${offset}`]))
  const range = `&limit=${listed.length}&after=${[...starts.values()].join(',')}`
  await readLines<FoundRecords>(livePath.replace('start=live', 'start=oldest') + range, { signal }, ({ records }) => {
    const found = new Map(records.map((record) => [recordPosition(record), record]))
    search.value = mapRecords(search.value, (record) => found.get(recordPosition(record)) ?? record)
  }).catch(() => {})
}

function withoutDeleted(search: SearchState, partitions: readonly PartitionRow[]): SearchState {
  const starts = new Map(partitions.map(({ partition, start }) => [partition, Number(start)]))
  const exists = ({ partition, offset }: RecordRow): boolean => Number(offset) >= (starts.get(partition) ?? 0)
  return { ...search, records: search.records.filter(exists), pending: search.pending.filter(exists) }
}

function applyOutcomes(search: SearchState, decided: readonly RecordOutcome[]): SearchState {
  if (decided.length === 0) return search
  const states = new Map(decided.map((record) => [recordPosition(record), record.transaction]))
  return mapRecords(search, (record) => {
    const transaction = record.transaction === 'open' ? states.get(recordPosition(record)) : undefined
    return transaction === undefined ? record : { ...record, transaction }
  })
}

function mapRecords(search: SearchState, change: (record: RecordRow) => RecordRow): SearchState {
  return { ...search, records: search.records.map(change), pending: search.pending.map(change) }
}

function withNewest(
  { records, pending }: SearchState,
  found: readonly RecordRow[],
  isReading: boolean,
): Partial<SearchState> {
  const waiting = [...found.toReversed(), ...pending].slice(0, MAX_LIVE_RECORDS)
  return isReading
    ? { pending: waiting, records }
    : { pending: [], records: [...waiting, ...records].slice(0, MAX_LIVE_RECORDS) }
}
