/** A JSON value as a collapsible tree. */
import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { pathTo } from '../../src/filter/syntax.ts'
import { plural } from '../format.ts'
import type { Json } from '../json.ts'

interface TreeProps {
  readonly json: Json
  /** Renders buttons for a scalar. `path` addresses it in the filter language. */
  readonly actions?: (path: string, value: Json & { readonly text: string }) => VNode
}

interface Row {
  readonly name: string
  readonly path: string
  readonly depth: number
  readonly value: Json
}

/** Further rows are shown on request. */
const MAX_ROWS = 300
const COLOURS = { text: 'syntax-string', number: 'syntax-number', word: 'syntax-keyword' } as const
const AUTO_EXPAND_DEPTH = 2
const AUTO_EXPAND_MAX_ENTRIES = 20

export function JsonTree({ json, actions }: TreeProps): VNode {
  const toggledPaths = useSignal<ReadonlySet<string>>(new Set())
  const limit = useSignal(MAX_ROWS)
  const isOpen = ({ depth, path, value }: Row): boolean =>
    'entries' in value &&
    (depth < AUTO_EXPAND_DEPTH && value.entries.length <= AUTO_EXPAND_MAX_ENTRIES) !== toggledPaths.value.has(path)
  const toggle = (path: string): void => {
    const next = new Set(toggledPaths.value)
    if (!next.delete(path)) next.add(path)
    toggledPaths.value = next
  }
  const rows = rowsOf(json, isOpen, limit.value + 1)
  return (
    <>
      <ol class="tree data">
        {rows.slice(0, limit.value).map((row) => (
          <li key={row.path} style={{ '--depth': row.depth }}>
            {'entries' in row.value ? (
              <button class="step" type="button" aria-expanded={isOpen(row)} onClick={() => toggle(row.path)}>
                {row.name}
              </button>
            ) : (
              <span class="step">{row.name}</span>
            )}
            <JsonValue value={row.value} />
            {'text' in row.value && actions?.(row.path, row.value)}
          </li>
        ))}
      </ol>
      {rows.length > limit.value && (
        <button
          class="button small"
          type="button"
          onClick={() => {
            limit.value *= 10
          }}
        >
          Show more
        </button>
      )}
    </>
  )
}

function JsonValue({ value }: { readonly value: Json }): VNode {
  if (!('text' in value)) {
    const word = value.kind === 'array' ? 'item' : 'field'
    return <span class="dim">{plural(value.entries.length, word)}</span>
  }
  return <span class={COLOURS[value.kind]}>{value.kind === 'text' ? JSON.stringify(value.text) : value.text}</span>
}

function rowsOf(json: Json, isOpen: (row: Row) => boolean, limit: number): Row[] {
  const rows: Row[] = []
  const stack: Row[] = [{ name: '', path: '', depth: -1, value: json }]
  for (let row = stack.pop(); row !== undefined && rows.length < limit; row = stack.pop()) {
    const { value, path, depth } = row
    if (depth >= 0) rows.push(row)
    if (!('entries' in value) || (depth >= 0 && !isOpen(row))) continue
    const isList = value.kind === 'array'
    const children = value.entries.slice(0, limit).map(([name, child]) => ({
      // Items count from 1, as in a filter.
      name: isList ? `${Number(name) + 1}` : name,
      path: pathTo(path, name, isList),
      depth: depth + 1,
      value: child,
    }))
    for (const child of children.reverse()) stack.push(child)
  }
  return rows
}
