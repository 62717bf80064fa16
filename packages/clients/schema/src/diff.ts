/** Pretty-prints and diffs schemas. */
import { diffArrays } from 'diff'
import { parseJson } from './json-text.ts'

export interface DiffLine {
  readonly change: 'same' | 'removed' | 'added'
  readonly text: string
}

/** The comparison takes time in proportion to the number of lines times the number of changes. */
const MAX_CHANGED_LINES = 2000
const MAX_COMPARISONS = 20_000_000

/** Registries store JSON without spaces. This returns it with lines and indentation. Throws SyntaxError. */
export function readableSchema(schemaType: string, text: string): string {
  return schemaType === 'PROTOBUF' ? text.trimEnd() : JSON.stringify(parseJson(text), null, 2)
}

/** Returns the lines of both texts. If there are too many changes to compare, all lines count as replaced. */
export function lineDiff(before: string, after: string): DiffLine[] {
  const [oldLines, newLines] = [before.split('\n'), after.split('\n')]
  const maxEditLength = Math.min(MAX_CHANGED_LINES, MAX_COMPARISONS / (oldLines.length + newLines.length))
  const changes = diffArrays(oldLines, newLines, { maxEditLength })
  if (changes === undefined) return [...markLines('removed', oldLines), ...markLines('added', newLines)]
  return changes.flatMap(({ added, removed, value }) => {
    if (added) return markLines('added', value)
    return markLines(removed ? 'removed' : 'same', value)
  })
}

function markLines(change: DiffLine['change'], lines: readonly string[]): DiffLine[] {
  return lines.map((text) => ({ change, text }))
}
