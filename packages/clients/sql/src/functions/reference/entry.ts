export type FunctionType = 'SCALAR' | 'AGGREGATE' | 'TABLE'

export interface Example {
  readonly expression: string
  /** The values of the column `x`, one per input row. */
  readonly x?: readonly (string | number | null)[]
  /** JSON. The rows of a table function are separated by commas. */
  readonly result: string
}

export interface Entry {
  /** For example `(text STRING, [length INTEGER], others T...) -> STRING`. Names are lowercase and types uppercase. */
  readonly signatures: readonly string[]
  readonly description: string
  readonly example: Example
}

export interface Category {
  readonly title: string
  readonly type: FunctionType
  readonly entries: Readonly<Record<string, Entry>>
}

export interface Overload {
  readonly parameters: readonly { readonly name: string; readonly type: string; readonly isVariadic: boolean }[]
  readonly returnType: string
}

/** Expands a signature into one overload for each number of optional parameters. */
export function overloadsOf(signature: string): Overload[] {
  const [list, returnType] = signature.slice(1).split(') -> ') as [string, string]
  // A comma inside a type is followed by another type, never by a lowercase name.
  const declarations = list === '' ? [] : list.split(/, (?=\[?[a-z])/)
  const parameters = declarations.map((declaration) => {
    const [, name, type, ellipsis] = /^\[?(\w+) (.+?)(\.{3})?\]?$/.exec(declaration)!
    return { name: name!, type: type!, isVariadic: ellipsis !== undefined }
  })
  const required = declarations.filter((declaration) => !declaration.startsWith('[')).length
  return Array.from({ length: parameters.length - required + 1 }, (_, optional) => ({
    parameters: parameters.slice(0, required + optional),
    returnType,
  }))
}

export function exampleText({ expression, x, result }: Example): string {
  const input = x === undefined ? '' : ` for x = ${x.map((value) => JSON.stringify(value)).join(', ')}`
  return `${expression} → ${result}${input}`
}
