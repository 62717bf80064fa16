/** Reads the option lists in `sasl.jaas.config`: `MODULE required NAME="VALUE" ... ;`. Only the options matter here. */

const LINE =
  /^\s*[\w.$]+\s+(?:required|requisite|sufficient|optional)((?:\s+[\w.-]+\s*=\s*(?:"(?:\\.|[^"\\])*"|[^\s";]+))*)\s*;\s*$/
const OPTION = /([\w.-]+)\s*=\s*(?:"((?:\\.|[^"\\])*)"|([^\s";]+))/g

/** Returns null if the text is not one login module. */
export function parseJaas(text: string): ReadonlyMap<string, string> | null {
  const options = LINE.exec(text)?.[1]
  if (options === undefined) return null
  return new Map(
    [...options.matchAll(OPTION)].map(([, name, quoted, bare]) => [
      name!,
      quoted === undefined ? bare! : quoted.replaceAll(/\\(.)/g, '$1'),
    ]),
  )
}
