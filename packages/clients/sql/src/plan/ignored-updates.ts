/** Recognizes the updates of a joined table that change no column that the query uses. */
import { ByteWriter } from '@ottla/schema'
import { hasRawKey } from '../catalog/source.ts'
import { expressionsOf, type Select } from '../language/syntax.ts'
import { type LogicalPlan, scansOf } from './logical.ts'
import type { JsonObject, Row, Rows } from './row.ts'
import { usedColumns } from './rules/prune-columns.ts'
import { isPseudoColumn, type Scope } from './scope.ts'
import { writeValues } from './value-codec.ts'

export interface IgnoredUpdates {
  /** For the rows of one source. */
  ofRow(sourceIndex: number): (row: Row, previous: Row) => boolean
  /** For tuples that begin with the first source. */
  readonly ofRows: (rows: Rows, previous: Rows) => boolean
  /**
   * True if the stores hold only the used columns, so that they need not see such an update. Otherwise they keep every
   * column current, because a replacement of the query may select it. Only the last join stores no results then.
   */
  readonly isPruned: boolean
}

/** undefined unless the query joins declared tables, and uses no pseudocolumn, which any update can change. */
export function ignoredUpdatesOf(select: Select, plan: LogicalPlan, scope: Scope): IgnoredUpdates | undefined {
  const { sources } = scope
  if (sources.length === 1 || sources.some((source) => source.kind !== 'table' || hasRawKey(source))) return undefined
  const columns = expressionsOf(select).flatMap((expression) => (expression.type === 'column' ? expression.path : []))
  if (columns.some((name) => isPseudoColumn(name.toUpperCase()))) return undefined
  const used = usedColumns(plan, scope)
  // The bytes also tell apart values that are equal but look different, such as 1.0 and 1.00.
  const bytesOf = ({ key, value }: Row, sourceIndex: number): Buffer => {
    const writer = new ByteWriter()
    writeValues(writer, [...key, ...used[sourceIndex]!.map((name) => (value as JsonObject)[name] ?? null)])
    return writer.finish()
  }
  const isSame = (row: Row | null, previous: Row | null, sourceIndex: number): boolean =>
    row === null || previous === null
      ? row === previous
      : bytesOf(row, sourceIndex).equals(bytesOf(previous, sourceIndex))
  return {
    ofRow: (sourceIndex) => (row, previous) => isSame(row, previous, sourceIndex),
    ofRows: (rows, previous) => rows.every((row, sourceIndex) => isSame(row, previous[sourceIndex]!, sourceIndex)),
    isPruned: scansOf(plan).every((scan) => scan.columns !== null),
  }
}
