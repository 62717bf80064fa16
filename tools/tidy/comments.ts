/** The formatter does not wrap comments, so this rule keeps them as narrow as the code. */
import type { Finding, SourceFile } from './files.ts'

const COLUMNS = 120
const COMMENT = /^\s*(?:\/\/|\/\*\*|\*) /
/** Rows of a table, examples and instructions for tools cannot be wrapped. */
const ONE_LINE = /^\s*(?:\/\/|\*) (?:\||biome-ignore|oxlint-|.* {3})/

export function comments(files: readonly SourceFile[]): Finding[] {
  return files
    .filter(({ path }) => /\.(?:tsx?|mjs)$/.test(path) && !/generated/.test(path))
    .flatMap(({ path, text }) =>
      text.split('\n').flatMap((line, at) => {
        if (line.length <= COLUMNS || !COMMENT.test(line) || ONE_LINE.test(line)) return []
        return { path, line: at + 1, message: `the comment has ${line.length} columns: wrap it at ${COLUMNS}` }
      }),
    )
}
