class PropertiesError extends Error {
  override readonly name = 'PropertiesError'
}

/**
 * Parses a `.properties` file like Java. A line is `key=value`, `key: value` or `key value`. `#` and `!` begin
 * comments. A backslash at the end of a line joins the next line. `\t`, `\n`, `\uXXXX` and similar are escapes.
 * The last value of a repeated key wins. Throws a PropertiesError for a malformed escape.
 */
export function parseProperties(text: string): Map<string, string> {
  const properties = new Map<string, string>()
  // Windows editors write a byte order mark, which Java would take for part of the first key.
  for (const line of logicalLines(text.replace(/^\uFEFF/, ''))) {
    const { key, value } = splitLine(line)
    properties.set(decodeEscapes(key, line), decodeEscapes(value, line))
  }
  return properties
}

/** The lines without comments and blank lines. Continued lines are joined. */
function logicalLines(text: string): string[] {
  const lines: string[] = []
  let joined: string | null = null
  for (const raw of text.split(/\r\n|\n|\r/)) {
    const line = raw.replace(/^[ \t\f]+/, '')
    // A backslash does not continue a comment. But a continued line may begin with `#` or `!`.
    if (joined === null && (line === '' || line.startsWith('#') || line.startsWith('!'))) continue
    const slashes = /\\*$/.exec(line)![0].length
    const isContinued = slashes % 2 === 1
    joined = (joined ?? '') + (isContinued ? line.slice(0, -1) : line)
    if (isContinued) continue
    if (joined !== '') lines.push(joined)
    joined = null
  }
  if (joined !== null && joined !== '') lines.push(joined)
  return lines
}

/** The key ends at the first `=`, `:` or blank without a backslash before it. */
function splitLine(line: string): { key: string; value: string } {
  let end = 0
  while (end < line.length && !/[=: \t\f]/.test(line[end]!)) end += line[end] === '\\' ? 2 : 1
  const rest = line.slice(end).replace(/^[ \t\f]*[=:]?[ \t\f]*/, '')
  return { key: line.slice(0, end), value: rest }
}

const ESCAPES: ReadonlyMap<string, string> = new Map([
  ['t', '\t'],
  ['n', '\n'],
  ['r', '\r'],
  ['f', '\f'],
])

function decodeEscapes(text: string, line: string): string {
  return text.replace(/\\(u[0-9a-fA-F]{4}|[\s\S])/g, (_match, escape: string) => {
    if (escape.length === 5) return String.fromCharCode(Number.parseInt(escape.slice(1), 16))
    // Do not show the line: it may hold a password.
    if (escape === 'u') throw new PropertiesError(`Malformed \\uxxxx encoding in the value of ${splitLine(line).key}`)
    return ESCAPES.get(escape) ?? escape
  })
}
