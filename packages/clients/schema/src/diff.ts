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
  const [old, now] = [before.split('\n'), after.split('\n')]
  const shorter = Math.min(old.length, now.length)
  let [start, end] = [0, 0]
  while (start < shorter && old[start] === now[start]) start++
  while (start + end < shorter && old.at(-1 - end) === now.at(-1 - end)) end++
  return [
    ...markLines('same', old.slice(0, start)),
    ...diffByLcs(old.slice(start, old.length - end), now.slice(start, now.length - end)),
    ...markLines('same', old.slice(old.length - end)),
  ]
}

function markLines(change: DiffLine['change'], lines: readonly string[]): DiffLine[] {
  return lines.map((text) => ({ change, text }))
}

function diffByLcs(old: readonly string[], now: readonly string[]): DiffLine[] {
  if (old.length * now.length > MAX_PAIRS) return [...markLines('removed', old), ...markLines('added', now)]
  // common[i][j] is the length of the longest common subsequence of old[i..] and now[j..].
  const common = Array.from({ length: old.length + 1 }, () => new Uint32Array(now.length + 1))
  for (let i = old.length - 1; i >= 0; i--) {
    for (let j = now.length - 1; j >= 0; j--) {
      common[i]![j] = old[i] === now[j] ? common[i + 1]![j + 1]! + 1 : Math.max(common[i + 1]![j]!, common[i]![j + 1]!)
    }
  }
  const lines: DiffLine[] = []
  for (let i = 0, j = 0; i < old.length || j < now.length; ) {
    if (i < old.length && j < now.length && old[i] === now[j]) {
      lines.push({ change: 'same', text: old[i++]! })
      j++
    } else if (i < old.length && (j === now.length || common[i + 1]![j]! >= common[i]![j + 1]!))
      lines.push({ change: 'removed', text: old[i++]! })
    else lines.push({ change: 'added', text: now[j++]! })
  }
  return lines
}
