/**
 * The blocks of a script: commands, the line `----`, and the trace that they must produce. Empty lines stand between
 * blocks.
 */
export interface ScriptBlock {
  /** The lines before `----`, with comments. For an empty line between blocks, a single empty text. */
  readonly lines: readonly string[]
  /** null for a comment, or an empty line between blocks. */
  readonly commands: readonly string[] | null
}

export function blocksOf(text: string): ScriptBlock[] {
  const blocks = text.trimEnd().split('\n\n')
  return blocks.flatMap((block, index): ScriptBlock[] => {
    const all = block.split('\n')
    const end = all.indexOf('----')
    const lines = end < 0 ? all : all.slice(0, end)
    const commands =
      end < 0 ? null : lines.filter((line) => !line.startsWith('#')).map((line) => line.replace(/\s+#.*$/, ''))
    const separator: ScriptBlock = { lines: [''], commands: null }
    return [...(index === 0 ? [] : [separator]), { lines, commands }]
  })
}

export interface Arguments {
  readonly words: readonly string[]
  /** Words like `v=2`. */
  readonly options: ReadonlyMap<string, string>
}

export function parseCommand(line: string): { command: string; args: Arguments } {
  const [command = '', ...rest] = line.split(/\s+/)
  const isOption = (word: string): boolean => word.includes('=')
  const options = rest.filter(isOption).map((word): [string, string] => {
    const at = word.indexOf('=')
    return [word.slice(0, at), word.slice(at + 1)]
  })
  return { command, args: { words: rest.filter((word) => !isOption(word)), options: new Map(options) } }
}
