/** Selects rows of a table for a bulk action. */
import { useSignal } from '@preact/signals'
import type { ComponentChildren, VNode } from 'preact'
import { plural } from '../format.ts'
import type { Column } from './table.tsx'

export interface Selection<T> {
  /** Only rows that the filter shows count, so that an action never includes a hidden one. */
  readonly rows: readonly T[]
  readonly column: Column<T>
  readonly clear: () => void
}

export function useSelection<T>(shown: readonly T[], nameOf: (row: T) => string): Selection<T> {
  const names = useSignal<ReadonlySet<string>>(new Set())
  const selected = names.value
  const rows = selected.size === 0 ? [] : shown.filter((row) => selected.has(nameOf(row)))
  const isAll = rows.length > 0 && rows.length === shown.length
  const toggle = (name: string): void => {
    const next = new Set(selected)
    if (!next.delete(name)) next.add(name)
    names.value = next
  }
  const column: Column<T> = {
    id: 'selected',
    kind: 'mark wide',
    head: (
      <label class="select">
        <span class="hidden">Select all that are shown</span>
        <input
          type="checkbox"
          checked={isAll}
          indeterminate={rows.length > 0 && !isAll}
          onInput={() => (names.value = new Set(isAll ? [] : shown.map(nameOf)))}
        />
      </label>
    ),
    cell: (row) => (
      <label class="select">
        <input
          type="checkbox"
          aria-label={`Select ${nameOf(row)}`}
          checked={selected.has(nameOf(row))}
          onInput={() => toggle(nameOf(row))}
        />
      </label>
    ),
  }
  return { rows, column, clear: () => (names.value = new Set()) }
}

interface SelectionBarProps {
  readonly selection: Pick<Selection<unknown>, 'rows' | 'clear'>
  readonly noun: string
  readonly children: ComponentChildren
}

/** Stays mounted while it is hidden, because its dialogs must outlive the rows that they delete. */
export function SelectionBar({ selection: { rows, clear }, noun, children }: SelectionBarProps): VNode {
  return (
    <div class={rows.length === 0 ? 'bar selection none' : 'bar selection'}>
      <b>{plural(rows.length, noun)} selected</b>
      {children}
      <button class="button quiet" type="button" onClick={clear}>
        Clear
      </button>
    </div>
  )
}
