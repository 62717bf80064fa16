import { signal } from '@preact/signals'
import type { VNode } from 'preact'
import { splitFilter } from '../../../src/filter/syntax.ts'
import type { RecordRow } from '../../../src/record-types.ts'
import { ChoiceLinks } from '../../components/choice.tsx'
import { HighlightedCode } from '../../components/highlighted.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { formatCount, formatExact, formatRate, formatTimestamp, plural, timestampChars, UNKNOWN } from '../../format.ts'
import { compactPreview } from '../../json.ts'
import { queryParam, withQuery } from '../../state/route.ts'
import { chosenColumns, withColumn } from './columns.ts'
import { KeyWindowChoice, windowColumns } from './key-window.tsx'
import { recordPosition, type SearchControl, type SearchState } from './search.ts'
import { TransactionMark } from './transaction.tsx'

const columns = (
  records: readonly RecordRow[],
  maxChars: number,
  hasJsonKeys: boolean,
): readonly Column<RecordRow>[] => [
  {
    id: 'time',
    head: 'Time',
    kind: 'sized',
    chars: timestampChars(records.map(({ time }) => time)),
    cell: (record) => (
      <a class="name" href={withQuery({ record: recordPosition(record) })}>
        {formatTimestamp(record.time)}
      </a>
    ),
  },
  {
    id: 'place',
    head: 'Partition:offset',
    kind: 'soft wide sized place',
    chars: records.reduce((max, record) => Math.max(max, recordPosition(record).length), 0),
    cell: recordPosition,
  },
  {
    id: 'key',
    head: 'Key',
    kind: 'cut',
    cell: ({ key }) =>
      (hasJsonKeys && key !== null ? compactPreview(key) : key) || (
        <span class="dim">{key === null ? 'none' : 'empty'}</span>
      ),
  },
  ...windowColumns(records),
  ...fieldColumns(),
  {
    id: 'value',
    head: 'Value',
    kind: 'value cut',
    cell: (record) => (
      <>
        <TransactionMark state={record.transaction} />
        <Value record={record} maxChars={maxChars} />
      </>
    ),
  },
]

/** Fields of the value that the user has chosen. */
function fieldColumns(): Column<RecordRow>[] {
  return chosenColumns().map((path, index) => ({
    id: path,
    head: (
      <a href={withColumn(path)} title={`Remove the column ${path}`}>
        {path.replace(/^.*\./, '')} ×
      </a>
    ),
    kind: 'cut chosen wide',
    cell: ({ fields }) => fields?.[index] ?? <span class="dim">{fields?.length === 0 ? 'not read' : UNKNOWN}</span>,
  }))
}

const phoneMediaQuery = window.matchMedia('(max-width: 760px)')
const isPhone = signal(phoneMediaQuery.matches)
phoneMediaQuery.addEventListener('change', () => {
  isPhone.value = phoneMediaQuery.matches
})
/** On a phone, a row has two lines. `records.css` has the same height. */
const PHONE_ROW_PX = 48

const NARROWEST_LETTER_PX = 7
/** The minimum width of the page frame and the other columns, on narrow and wide screens. */
const RESERVED_WIDTH_PX = { narrow: 32, wide: 620 }

/** Browsers also lay out clipped text, which slows scrolling, so values are truncated to about the cell width. */
function charsPerCell(): number {
  return Math.ceil(
    (window.innerWidth - (isPhone.value ? RESERVED_WIDTH_PX.narrow : RESERVED_WIDTH_PX.wide)) / NARROWEST_LETTER_PX,
  )
}

function Value({
  record: { value, size, problem },
  maxChars,
}: {
  readonly record: RecordRow
  readonly maxChars: number
}): VNode {
  if (problem !== null) return <span class="is bad">{problem}</span>
  if (value === null) return <span class="dim">tombstone</span>
  if (value === '') return <span class="dim">empty</span>
  // In the compact form, an unterminated object would look valid.
  const isBroken = size === value.length && !value.trimEnd().endsWith('}')
  const text = (isBroken ? value : compactPreview(value)).slice(0, maxChars)
  return !isBroken && /^\s*\{/.test(value) ? <HighlightedCode text={text} language="json" /> : <>{text}</>
}

interface ListProps {
  readonly control: SearchControl
  readonly isLive: boolean
  readonly selectedPosition: string
  /** The export URL for this search. */
  readonly file: string
}

export function RecordList({ control, isLive, selectedPosition, file }: ListProps): VNode {
  const { search, showPending } = control
  const { records, pending, isRunning, error } = search.value
  const hasNoProgress = records.length === 0 && search.value.searched === 0
  const isLoading = hasNoProgress && isRunning && !isLive
  return (
    <div class="list" onClick={openRow}>
      {(isRunning || !hasNoProgress) && error?.code !== 'INVALID_FILTER' && (
        <Progress control={control} isLive={isLive} file={file} />
      )}
      {isCommitted() && (
        <p class="soft isolation">Aborted records are hidden. Each partition ends before its first open transaction.</p>
      )}
      {pending.length > 0 && (
        <button class="button main new" type="button" onClick={showPending}>
          {plural(pending.length, 'new record')}
        </button>
      )}
      {(isLoading || records.length > 0) && (
        <RecordTable records={isLoading ? null : records} isLive={isLive} selectedPosition={selectedPosition} />
      )}
      {records.length + pending.length === 0 && !isLoading && error === null && (isLive || !isRunning) && (
        <EmptyState search={search.value} isLive={isLive} />
      )}
    </div>
  )
}

interface RecordTableProps {
  readonly records: readonly RecordRow[] | null
  readonly isLive: boolean
  readonly selectedPosition: string
}

function RecordTable({ records, isLive, selectedPosition }: RecordTableProps): VNode {
  // Based on the first record received, so that column widths stay stable.
  const first = records?.at(isLive ? -1 : 0)
  const hasJsonKeys = first?.key?.startsWith('{') === true
  return (
    <Table
      label="Records"
      kind={`records data${hasJsonKeys && queryParam('keyWindow') === '' ? ' json-keys' : ''}`}
      columns={columns(records ?? [], charsPerCell(), hasJsonKeys)}
      rows={records}
      keyOf={recordPosition}
      reusesRows={!isLive}
      current={selectedPosition}
      {...(isPhone.value ? { rowPx: PHONE_ROW_PX } : {})}
    />
  )
}

/** Clicking a row opens its record, unless the user is selecting text. Keyboard users follow the row's link. */
function openRow({ target }: MouseEvent): void {
  const clicked = target as Element
  if (clicked.closest('a') !== null || window.getSelection()?.isCollapsed === false) return
  clicked.closest('tbody tr')?.querySelector('a')?.click()
}

const ISOLATION_LEVELS = [
  { id: '', label: 'All' },
  { id: 'committed', label: 'Only committed' },
]

function isCommitted(): boolean {
  return queryParam('isolation') === 'committed'
}

function Progress({ control, isLive, file }: Omit<ListProps, 'selectedPosition'>): VNode {
  const { search, stop, loadMore, showPending } = control
  const { records, isRunning, next } = search.value
  const isFiltered = queryParam('filter') !== ''
  const isPaused = queryParam('paused') !== ''
  return (
    <div class="bar progress">
      <ResultCount search={search.value} isLive={isLive} />
      {(isCommitted() || search.value.hasTransactions) && (
        <ChoiceLinks label="Transactions" name="isolation" options={ISOLATION_LEVELS} />
      )}
      <KeyWindowChoice records={records} />
      {isLive && (
        <a
          class="button small"
          href={withQuery({ paused: isPaused ? '' : '1' })}
          onClick={isPaused ? showPending : undefined}
        >
          {isPaused ? 'Resume' : 'Pause'}
        </a>
      )}
      {isRunning && !isLive && (
        <button class="button small" type="button" onClick={stop}>
          Stop
        </button>
      )}
      {!isRunning && next !== '' && (
        <button class="button small" type="button" onClick={loadMore}>
          {isFiltered ? 'Continue search' : 'Show more'}
        </button>
      )}
      {!isLive && records.length > 0 && search.value.maskFailure === null && (
        <span class="end" title="All matching records, one per line">
          <a class="button quiet small" href={file} download="records.ndjson">
            Export JSON
          </a>
          <a class="button quiet small" href={`${file}&format=csv`} download="records.csv">
            Export CSV
          </a>
        </span>
      )}
    </div>
  )
}

function ResultCount({ search, isLive }: { readonly search: SearchState; readonly isLive: boolean }): VNode {
  const { records, searched, perSecond, skipped, isRunning, next } = search
  const isFiltered = queryParam('filter') !== ''
  const isBlind = isFiltered && isIncomplete(search)
  const hasMore = isBlind || (next !== '' && !isLive && records.length > 0)
  const found = `${formatCount(records.length)}${hasMore ? '+' : ''}`
  const noun = isFiltered ? { one: 'match', many: 'matches' } : { one: 'record', many: 'records' }
  const word = records.length === 1 && !hasMore ? noun.one : noun.many
  return (
    <p role="status">
      <b>
        {isBlind && records.length === 0 ? 'Unknown number of' : found} {word}
      </b>{' '}
      {isFiltered && (
        <span class="soft" title={formatExact(searched)}>
          in {plural(searched, 'record')}
          {isRunning && !isLive && <span class="wide">, {formatRate(perSecond)} per second</span>}
        </span>
      )}
      {skipped > 0 && <span class="warn-text"> {formatCount(skipped)} skipped to keep up</span>}
    </p>
  )
}

/** True if the filter could not see the contents of some records, as when the registry is down. */
function isIncomplete({ undecoded, maskFailure }: SearchState): boolean {
  return undecoded !== null || maskFailure !== null
}

function EmptyState({ search, isLive }: { readonly search: SearchState; readonly isLive: boolean }): VNode {
  const { searched, next } = search
  if (isLive) {
    return (
      <section class="empty">
        <h2>Waiting for new records</h2>
        <p>Each record appears here as soon as it is {isCommitted() ? 'committed' : 'written'}.</p>
      </section>
    )
  }
  if (isIncomplete(search)) return <p class="more">The filter could not read every record, so some may match.</p>
  if (next !== '') return <p class="more">Nothing found so far.</p>
  const isWhole = ['start', 'partition', 'isolation'].every((parameter) => queryParam(parameter) === '')
  const none = `No ${isCommitted() ? 'committed ' : ''}records${queryParam('start') + queryParam('partition') === '' ? '' : ' from this position'}`
  return (
    <section class="empty">
      <h2>{searched > 0 ? 'No matching records' : none}</h2>
      <p>
        {searched > 0
          ? `${plural(searched, 'record')} searched.`
          : isWhole && 'Nothing has been produced yet, or all records have expired or been deleted.'}
      </p>
      {searched > 0 && splitFilter(queryParam('filter')).text.includes('=') && (
        <p>
          The filter was treated as a search string. For a condition, write <code>customer.id = 5</code>, with spaces.
        </p>
      )}
      {(!isWhole || queryParam('filter') !== '') && (
        <p>
          <a
            class="button"
            href={withQuery({ filter: '', start: '', at: '', until: '', partition: '', isolation: '' })}
          >
            Show all records
          </a>
        </p>
      )}
    </section>
  )
}
