import { StreamsError } from '../errors.ts'
import type { StreamRecord } from '../record.ts'
import { markHandled } from '../runtime/ordered-calls.ts'
import { type ProcessorContext, type ProcessorSupplier, repeatable } from '../runtime/processor.ts'
import type { GraceBuffer } from '../state/grace-buffer.ts'
import type { ValueAndTimestamp } from '../state/store.ts'
import { VersionedStore } from '../state/versioned-store.ts'
import type { TableJoinOptions } from './options.ts'
import { type Awaitable, after, isPresent } from './stream-steps.ts'
import type { TableView } from './table-view.ts'

interface LookupOptions
  extends Pick<
    TableJoinOptions<unknown>,
    'firstVersionTime' | 'transactionTime' | 'backdateMs' | 'onBackdated' | 'onUnmatched'
  > {
  /** The store in which records wait for the grace period. */
  readonly bufferName?: string | undefined
}

/**
 * Adds the current value of a table to each record. With `isLeft`, records without a value in the table stay, too.
 * `selector` returns the key in the table.
 */
export function joinTable<K, V, G, T>(
  view: TableView<G, T>,
  selector: (key: K, value: V) => G,
  joiner: (value: V, tableValue: T | null, key: K) => unknown,
  isLeft: boolean,
  { bufferName, transactionTime, ...options }: LookupOptions = {},
): ProcessorSupplier {
  const supplier: ProcessorSupplier = (context) => {
    const lookUp = openLookup(context, view, options)
    const buffer = bufferName === undefined ? null : context.store<GraceBuffer<K, V>>(bufferName)
    const joinNow = (record: StreamRecord<K, V>, tableKey: G): void => {
      const { key, value } = record
      const hasKey = tableKey !== null && tableKey !== undefined
      // Read the table now, because an async function may run after the next change of the table.
      const asOf = transactionTime === undefined ? record : { ...record, timestamp: transactionTime(value as never) }
      const found = hasKey ? lookUp(tableKey, asOf) : null
      const join = (match: Match<T>): unknown => {
        if (match !== null && match !== 'late') return joiner(value, match.value, key)
        if (isLeft) return joiner(value, null, key)
        if (match === null) {
          context.countUnmatched()
          options.onUnmatched?.()
        }
        return NO_MATCH
      }
      context.call(
        record,
        () => after(found, join),
        (result) => {
          if (result !== NO_MATCH) context.forward({ ...record, value: result })
        },
      )
    }
    const joinDue = (record: StreamRecord<K, V>): void => joinNow(record, selector(record.key, record.value))
    if (buffer !== null) {
      // Otherwise a task without newer records would hold these back until they are late for downstream steps.
      context.watermarkOf(bufferName!)?.onAdvance(function* (time) {
        for (const due of buffer.takeDue(time)) {
          joinDue(due)
          yield true
        }
      })
    }
    return (untyped) => {
      const record = untyped as StreamRecord<K, V>
      const hasValue = isPresent(record.value)
      const tableKey = (hasValue ? selector(record.key, record.value) : null) as G
      const hasKey = isPresent(tableKey)
      if (!hasValue || !(hasKey || isLeft)) {
        context.drop(record, 'its key or value is null')
      } else if (hasKey && buffer?.put(record) === true) {
        for (const due of buffer.takeDue()) joinDue(due)
      } else {
        joinNow(record, tableKey)
      }
    }
  }
  return bufferName === undefined ? repeatable(supplier) : supplier
}

type Match<T> = ValueAndTimestamp<T> | 'late' | null

const NO_MATCH = Symbol('nothing')

function openLookup<G, T>(
  context: ProcessorContext,
  view: TableView<G, T>,
  { firstVersionTime, backdateMs = 0, onBackdated }: LookupOptions,
): (key: G, record: StreamRecord) => Awaitable<Match<T>> {
  const get = view.open(context)
  const versioned = view.stores.map((name) => context.store(name)).find((store) => store instanceof VersionedStore)
  if (versioned === undefined) {
    return (key, { timestamp, origin }) => {
      const found = get(key, timestamp)
      if (origin.isRedriven !== true) return found
      return markHandled(after(found, (row) => requireRowAsOf(row, timestamp, context.applicationId)))
    }
  }
  // Java does not count such a miss as a dropped record.
  const hasWatermarks = context.watermarkOf(view.stores[0]!) !== undefined
  const firstVersion = (key: G, { timestamp }: StreamRecord): Awaitable<Match<T>> => {
    const time = backdateMs > 0 ? versioned.firstTimeAfter(key, timestamp) : null
    if (time === null || time - timestamp > backdateMs) return null
    onBackdated?.(time - timestamp)
    return get(key, time)
  }
  const onMiss = (key: G, record: StreamRecord): Awaitable<Match<T>> =>
    after(get(key), (current) =>
      after(current === null ? -1 : (firstVersionTime?.() ?? -1), (firstTime): Awaitable<Match<T>> => {
        if (record.timestamp < firstTime) return current
        if (record.timestamp >= versioned.historyStart) return firstVersion(key, record)
        if (current === null || !hasWatermarks) return null
        context.dropLate(record, 'the history of its table has expired', true, versioned.historyStart)
        return 'late'
      }),
    )
  return (key, record) => after(get(key, record.timestamp), (found) => found ?? onMiss(key, record))
}

/** Replaced values are not kept for a redriven record, and a row that is missing may have been deleted since. */
function requireRowAsOf<T>(
  row: ValueAndTimestamp<T> | null,
  time: number,
  applicationId: string,
): ValueAndTimestamp<T> {
  if (row !== null && row.timestamp <= time) return row
  throw new StreamsError(
    'LATE_RECORD',
    `the row that this redriven record joins ${row === null ? 'may have been deleted' : 'has changed'} since the ` +
      `record's time, and its value of that time is not available. To include it, run \`ottla streams rebuild ${applicationId}\``,
  )
}
