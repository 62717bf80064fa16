/** Pretty-prints and diffs schemas. */
import { parseJson } from './json-text.ts'

export interface DiffLine {
  readonly change: 'same' | 'removed' | 'added'
  readonly text: string
}

/** The comparison needs 4 bytes for each pair of lines. */
const MAX_PAIRS = 4_000_000

/** Registries store JSON without spaces. This returns it with lines and indentation. Throws SyntaxError. */
export function readableSchema(schemaType: string, text: string): string {
  return schemaType === 'PROTOBUF' ? text.trimEnd() : JSON.stringify(parseJson(text), null, 2)
}

/**
 * Returns the lines of both texts. If thousands of lines lie between the first and the last change, all of them count
 * as replaced.
 */
export function lineDiff(before: string, after: string): DiffLine[] {
  const [oldLines, newLines] = [before.split('\n'), after.split('\n')]
  const shorter = Math.min(oldLines.length, newLines.length)
  let [start, end] = [0, 0]
  while (start < shorter && oldLines[start] === newLines[start]) start++
  while (start + end < shorter && oldLines.at(-1 - end) === newLines.at(-1 - end)) end++
  return [
    ...markLines('same', oldLines.slice(0, start)),
    ...diffByLcs(oldLines.slice(start, oldLines.length - end), newLines.slice(start, newLines.length - end)),
    ...markLines('same', oldLines.slice(oldLines.length - end)),
  ]
}

function markLines(change: DiffLine['change'], lines: readonly string[]): DiffLine[] {
  return lines.map((text) => ({ change, text }))
}

function diffByLcs(oldLines: readonly string[], newLines: readonly string[]): DiffLine[] {
  if (oldLines.length * newLines.length > MAX_PAIRS) {
    return [...markLines('removed', oldLines), ...markLines('added', newLines)]
  }
  // common[i][j] is the length of the longest common subsequence of old[i..] and now[j..].
  const common = Array.from({ length: oldLines.length + 1 }, () => new Uint32Array(newLines.length + 1))
  for (let i = oldLines.length - 1; i >= 0; i--) {
    for (let j = newLines.length - 1; j >= 0; j--) {
      common[i]![j] =
        oldLines[i] === newLines[j] ? common[i + 1]![j + 1]! + 1 : Math.max(common[i + 1]![j]!, common[i]![j + 1]!)
    }
  }
  const lines: DiffLine[] = []
  for (let i = 0, j = 0; i < oldLines.length || j < newLines.length; ) {
    if (i < oldLines.length && j < newLines.length && oldLines[i] === newLines[j]) {
      lines.push({ change: 'same', text: oldLines[i++]! })
      j++
    } else if (i < oldLines.length && (j === newLines.length || common[i + 1]![j]! >= common[i]![j + 1]!)) {
      lines.push({ change: 'removed', text: oldLines[i++]! })
    } else {
      lines.push({ change: 'added', text: newLines[j++]! })
    }
  }
  return lines
}
