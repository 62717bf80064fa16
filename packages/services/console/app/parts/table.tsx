/** A table that draws only the rows that can be seen. The address holds how it is sorted. */
import type { ComponentChildren, VNode } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { query, withQuery } from '../state/route.ts'

export interface Column<T> {
  readonly id: string
  readonly head: ComponentChildren
  readonly cell: (row: T) => ComponentChildren
  /** Classes: `n` for numbers, `wide` for columns that a narrow screen leaves out. */
  readonly kind?: string
  /** Makes the column sortable. null is always last. */
  readonly by?: (row: T) => number | string | null
}

interface TableProps<T> {
  readonly label: string
  readonly kind: string
  readonly columns: readonly Column<T>[]
  /** null while they are loading. */
  readonly rows: readonly T[] | null
  readonly keyOf: (row: T) => string
  /**
   * In a long list, the browser changes the texts of a row much faster than it builds a new one. So a row that leaves
   * the window can show the one that enters. Use it only if the cells have no state.
   */
  readonly reusesRows?: boolean
  /** The key of the row that another part of the page shows. */
  readonly current?: string
  /** The height of a row in pixels, if the styles of this table change it. */
  readonly rowPx?: number
}

const LOADING_ROWS = 8

export function Table<T>(props: TableProps<T>): VNode {
  const { label, kind, columns, rows, keyOf, reusesRows = false, current, rowPx = ROW_PX } = props
  const table = useRef<HTMLTableElement>(null)
  const sorted = rows === null ? [] : sortRows(rows, columns, query('sort'))
  const { from, to, isLong, slotOf } = useVisible(table, sorted.length, rowPx)
  return (
    <table ref={table} class={kind} aria-label={label} aria-rowcount={sorted.length + 1} aria-busy={rows === null}>
      <thead>
        <tr>
          {columns.map((column) => (
            <Head key={column.id} column={column} />
          ))}
        </tr>
      </thead>
      <Space px={from * rowPx} columns={columns.length} />
      <tbody
        class={rows === null ? 'loading' : isLong ? '' : 'whole'}
        style={isLong ? heldInWindow(from, to, rowPx) : {}}
      >
        {rows === null && Array.from({ length: LOADING_ROWS }, (_, at) => <Loading key={at} columns={columns} />)}
        {sorted.slice(from, to).map((row, at) => (
          <tr
            key={reusesRows ? slotOf(from + at) : keyOf(row)}
            aria-rowindex={from + at + 2}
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
      <Space px={(sorted.length - to) * rowPx} columns={columns.length} />
    </table>
  )
}

function Head<T>({ column: { id, head, kind = '', by } }: { readonly column: Column<T> }): VNode {
  const classes = kind.replace('dist', 'axis').replace(/soft|data/g, '')
  if (by === undefined) return <th class={classes}>{head}</th>
  const now = query('sort')
  const direction = now === id ? { 'aria-sort': 'ascending' as const } : { 'aria-sort': 'descending' as const }
  return (
    <th class={classes} {...(now.replace('-', '') === id ? direction : {})}>
      <a href={withQuery({ sort: now === `-${id}` ? id : `-${id}` })}>{head}</a>
    </th>
  )
}

function Loading<T>({ columns }: { readonly columns: readonly Column<T>[] }): VNode {
  return (
    <tr>
      {columns.map(({ id, kind = '' }) => (
        <td key={id} class={kind} />
      ))}
    </tr>
  )
}

/** Takes the place of rows that are not drawn. */
function Space({ px, columns }: { readonly px: number; readonly columns: number }): VNode | null {
  if (px <= 0) return null
  return (
    <tbody aria-hidden="true">
      <tr class="space">
        <td colSpan={columns} style={{ height: `${px}px` }} />
      </tr>
    </tbody>
  )
}

/**
 * The browser scrolls first and tells the page later. Without this style, a fast scroll would show empty space in
 * between. With it, the old rows stop at the edge of the window, and stay there until the new ones are drawn.
 */
function heldInWindow(from: number, to: number, rowPx: number): Record<string, string> {
  const overhang = `min(0px, 100vh - ${(to - from) * rowPx}px)`
  // The first rows must not move up over the head of the table.
  return { position: 'sticky', top: overhang, bottom: from === 0 ? 'auto' : overhang }
}

function sortRows<T>(rows: readonly T[], columns: readonly Column<T>[], sort: string): readonly T[] {
  const by = columns.find(({ id }) => id === sort.replace('-', ''))?.by
  if (by === undefined) return rows
  const sign = sort.startsWith('-') ? -1 : 1
  const keyed = rows.map((row) => ({ row, key: by(row) }))
  keyed.sort((a, b) => {
    if (a.key === null || b.key === null) return Number(a.key === null) - Number(b.key === null)
    return a.key === b.key ? 0 : a.key < b.key ? -sign : sign
  })
  return keyed.map(({ row }) => row)
}

/** Fewer rows are drawn completely, so that the browser's own search finds them. */
const ALL_ROWS = 200
const EXTRA_ROWS = 5
const ROW_PX = 34
const HEAD_PX = 32
/** The extra rows come back this long after the last jump. */
const SETTLE_MS = 150

interface Visible {
  readonly from: number
  readonly to: number
  /** True if the table draws only a part of its rows. */
  readonly isLong: boolean
  /** Says which element of the page shows a row, if the table reuses them. */
  readonly slotOf: (row: number) => number
}

/**
 * A jump with the scroll bar replaces all rows, and another jump probably follows. So the table draws no extra rows
 * after a jump. It also fills its elements from the top, so that the browser does not have to move them.
 */
function useVisible(table: { readonly current: HTMLElement | null }, count: number, rowPx: number): Visible {
  // It is negative while the table begins below the top of the window.
  const [first, setFirst] = useState(0)
  const [jump, setJump] = useState({ to: 0, isOver: true })
  const isLong = count > ALL_ROWS
  const rowsInWindow = (): number => Math.ceil(window.innerHeight / rowPx)
  useEffect(() => {
    if (!isLong) return undefined
    let last = 0
    let timer = 0
    const update = (): void => {
      const top = Math.floor(-((table.current?.getBoundingClientRect().top ?? 0) + HEAD_PX) / rowPx)
      const isJump = Math.abs(top - last) > rowsInWindow()
      last = top
      window.clearTimeout(timer)
      if (isJump) timer = window.setTimeout(update, SETTLE_MS)
      setJump((old) => (isJump ? { to: Math.max(0, top), isOver: false } : old.isOver ? old : { ...old, isOver: true }))
      // Redraw only after a whole block of rows, not at each pixel.
      setFirst(Math.floor(top / EXTRA_ROWS) * EXTRA_ROWS)
    }
    update()
    window.addEventListener('scroll', update, { passive: true })
    return () => {
      window.clearTimeout(timer)
      window.removeEventListener('scroll', update)
    }
  }, [isLong, rowPx])
  if (!isLong) return { from: 0, to: count, isLong, slotOf: (row) => row }
  const most = rowsInWindow() + 3 * EXTRA_ROWS
  const from = jump.isOver ? Math.max(0, first - EXTRA_ROWS) : jump.to
  const to = jump.isOver ? Math.max(first, -EXTRA_ROWS) - EXTRA_ROWS + most : from + rowsInWindow() + 1
  const slotOf = (row: number): number => (((row - jump.to) % most) + most) % most
  return { from: Math.min(from, count), to: Math.min(to, count), isLong, slotOf }
}
