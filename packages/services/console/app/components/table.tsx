/** A virtualized table. Its sort order is stored in the URL. */
import type { ComponentChildren, VNode } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { queryParam, withQuery } from '../state/route.ts'

export interface Column<T> {
  readonly id: string
  readonly head: ComponentChildren
  readonly cell: (row: T) => ComponentChildren
  /**
   * Classes: `n` for numbers, and `wide`, `wider` or `widest` for columns that narrower screens leave out. Text of any
   * length needs `subject` (the main column) or `cut` in a `fitted` table. It ends in an ellipsis unless `wrapped`.
   */
  readonly kind?: string
  /** The length of the longest cell, which fixed layouts read from the CSS variable `--chars`. */
  readonly chars?: number
  /** Makes the column sortable. null is always last. */
  readonly sortKey?: (row: T) => number | string | null
}

interface TableProps<T> {
  readonly label: string
  readonly kind: string
  readonly columns: readonly Column<T>[]
  /** null while they are loading. */
  readonly rows: readonly T[] | null
  readonly keyOf: (row: T) => string
  /** Recycles row elements while scrolling, which is much faster in long lists. The cells must be stateless. */
  readonly reusesRows?: boolean
  /** The key of the selected row. */
  readonly current?: string
  /** The height of a row in pixels, if the styles of this table change it. */
  readonly rowPx?: number
}

const LOADING_ROWS = 8

export function Table<T>(props: TableProps<T>): VNode {
  const { label, kind, columns, rows, keyOf, reusesRows = false, current, rowPx = ROW_HEIGHT_PX } = props
  const table = useRef<HTMLTableElement>(null)
  const sorted = rows === null ? [] : sortRows(rows, columns, queryParam('sort'))
  const { from, to, isLong, slotOf } = useVisibleRange(table, sorted.length, rowPx)
  return (
    <table
      ref={table}
      class={kind}
      aria-label={label}
      aria-rowcount={sorted.length + 1}
      aria-busy={rows === null}
      onPointerOver={revealCutText}
    >
      <thead>
        <tr>
          {columns.map((column) => (
            <HeaderCell key={column.id} column={column} />
          ))}
        </tr>
      </thead>
      <Spacer px={from * rowPx} />
      <tbody
        class={rows === null ? 'loading' : isLong ? '' : 'whole'}
        style={isLong ? stickyStyle(from, to, rowPx) : {}}
      >
        {rows === null &&
          Array.from({ length: LOADING_ROWS }, (_, index) => <LoadingRows key={index} columns={columns} />)}
        {sorted.slice(from, to).map((row, index) => (
          <tr
            key={reusesRows ? slotOf(from + index) : keyOf(row)}
            aria-rowindex={from + index + 2}
            aria-current={current !== undefined && keyOf(row) === current ? 'true' : undefined}
          >
            {columns.map(({ id, kind: classes = '', cell }) => (
              <td key={id} class={classes}>
                {cell(row)}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
      <Spacer px={(sorted.length - to) * rowPx} />
    </table>
  )
}

/** Measuring every cell while rendering would slow scrolling, so a cell gets its tooltip when it is pointed at. */
function revealCutText({ target }: PointerEvent): void {
  const cell = (target as Element).closest<HTMLElement>('td:is(.subject, .cut)')
  if (cell === null) return
  const isCut = [cell, ...cell.children].some(({ scrollWidth, clientWidth }) => scrollWidth > clientWidth)
  cell.title = isCut ? cell.innerText : ''
}

function HeaderCell<T>({ column: { id, head, kind = '', chars, sortKey } }: { readonly column: Column<T> }): VNode {
  const classes = kind.replace('dist', 'axis').replace(/soft|data/g, '')
  const style = { '--chars': chars }
  if (sortKey === undefined) {
    return (
      <th class={classes} style={style}>
        {head}
      </th>
    )
  }
  const currentSort = queryParam('sort')
  const direction = currentSort === id ? { 'aria-sort': 'ascending' as const } : { 'aria-sort': 'descending' as const }
  return (
    <th class={classes} style={style} {...(currentSort.replace('-', '') === id ? direction : {})}>
      <a href={withQuery({ sort: currentSort === `-${id}` ? id : `-${id}` })}>{head}</a>
    </th>
  )
}

function LoadingRows<T>({ columns }: { readonly columns: readonly Column<T>[] }): VNode {
  return (
    <tr>
      {columns.map(({ id, kind = '' }) => (
        <td key={id} class={kind} />
      ))}
    </tr>
  )
}

/** Stands in for the rows that are not rendered. A wider cell would reserve space for the columns that are hidden. */
function Spacer({ px }: { readonly px: number }): VNode | null {
  if (px <= 0) return null
  return (
    <tbody aria-hidden="true">
      <tr class="space">
        <td style={{ height: `${px}px` }} />
      </tr>
    </tbody>
  )
}

/**
 * Browsers scroll before they fire the event, so fast scrolling would reveal blank space. This style pins the old rows
 * to the viewport until the new ones are rendered.
 */
function stickyStyle(from: number, to: number, rowPx: number): Record<string, string> {
  const overhang = `min(0px, 100vh - ${(to - from) * rowPx}px)`
  // The first rows must not cover the table header.
  return { position: 'sticky', top: overhang, bottom: from === 0 ? 'auto' : overhang }
}

function sortRows<T>(rows: readonly T[], columns: readonly Column<T>[], sort: string): readonly T[] {
  const sortKey = columns.find(({ id }) => id === sort.replace('-', ''))?.sortKey
  if (sortKey === undefined) return rows
  const sortDirection = sort.startsWith('-') ? -1 : 1
  const keyed = rows.map((row) => ({ row, key: sortKey(row) }))
  keyed.sort((a, b) => {
    if (a.key === null || b.key === null) return Number(a.key === null) - Number(b.key === null)
    return a.key === b.key ? 0 : a.key < b.key ? -sortDirection : sortDirection
  })
  return keyed.map(({ row }) => row)
}

/** Shorter tables are rendered in full, so that the browser's search finds every row. */
const VIRTUALIZE_THRESHOLD = 200
const OVERSCAN_ROWS = 5
const ROW_HEIGHT_PX = 34
const HEADER_HEIGHT_PX = 32
/** Overscan resumes this long after the last jump. */
const SETTLE_MS = 150

interface VisibleRange {
  readonly from: number
  readonly to: number
  /** True if only the visible rows are rendered. */
  readonly isLong: boolean
  /** Maps a row to the recycled element that shows it. */
  readonly slotOf: (row: number) => number
}

/**
 * A scrollbar jump replaces all rows, and is usually followed by another. After a jump, the table therefore skips
 * overscan and fills its elements from the top, so that the browser need not reorder them.
 */
function useVisibleRange(table: { readonly current: HTMLElement | null }, count: number, rowPx: number): VisibleRange {
  // `first` is negative while the table starts below the top of the viewport.
  const [first, setFirst] = useState(0)
  const [jump, setJump] = useState({ to: 0, isOver: true })
  const isLong = count > VIRTUALIZE_THRESHOLD
  const rowsInWindow = (): number => Math.ceil(window.innerHeight / rowPx)
  useEffect(() => {
    if (!isLong) return undefined
    let last = 0
    let timer = 0
    const update = (): void => {
      const top = Math.floor(-((table.current?.getBoundingClientRect().top ?? 0) + HEADER_HEIGHT_PX) / rowPx)
      const isJump = Math.abs(top - last) > rowsInWindow()
      last = top
      window.clearTimeout(timer)
      if (isJump) timer = window.setTimeout(update, SETTLE_MS)
      setJump((old) => (isJump ? { to: Math.max(0, top), isOver: false } : old.isOver ? old : { ...old, isOver: true }))
      // Redraw only after a whole block of rows, not at each pixel.
      setFirst(Math.floor(top / OVERSCAN_ROWS) * OVERSCAN_ROWS)
    }
    update()
    window.addEventListener('scroll', update, { passive: true })
    return () => {
      window.clearTimeout(timer)
      window.removeEventListener('scroll', update)
    }
  }, [isLong, rowPx])
  if (!isLong) return { from: 0, to: count, isLong, slotOf: (row) => row }
  const slotCount = rowsInWindow() + 3 * OVERSCAN_ROWS
  const from = jump.isOver ? Math.max(0, first - OVERSCAN_ROWS) : jump.to
  const to = jump.isOver ? Math.max(first, -OVERSCAN_ROWS) - OVERSCAN_ROWS + slotCount : from + rowsInWindow() + 1
  const slotOf = (row: number): number => (((row - jump.to) % slotCount) + slotCount) % slotCount
  return { from: Math.min(from, count), to: Math.min(to, count), isLong, slotOf }
}
