/** Reads the option lists in `sasl.jaas.config`: `MODULE required NAME="VALUE" ... ;`. Only the options matter here. */

const QUOTED = String.raw`"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'`
const BARE = String.raw`[^\s"';][^\s";]*`
/** A word needs a space or the semicolon after it. A quoted value does not. */
const WORD_END = String.raw`(?:\s+|(?=;))`
const NAME = String.raw`([\w.-]+)\s*=\s*`
const MODULE = String.raw`[\w.$]+\s+(?:required|requisite|sufficient|optional)${WORD_END}`
const LINE = new RegExp(String.raw`^\s*${MODULE}((?:${NAME}(?:(?:${QUOTED})\s*|${BARE}${WORD_END}))*);\s*$`, 'i')
const OPTION = new RegExp(`${NAME}(?:(${QUOTED})|(${BARE}))`, 'g')

/** Returns null if the text is not one login module. */
export function parseJaas(text: string): ReadonlyMap<string, string> | null {
  const options = LINE.exec(text)?.[1]
  if (options === undefined) return null
  return new Map(
    [...options.matchAll(OPTION)].map(([, name, quoted, bare]) => [
      name!,
      quoted === undefined ? bare! : quoted.slice(1, -1).replaceAll(/\\(.)/g, '$1'),
    ]),
  )
}
