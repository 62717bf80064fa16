import { SqlError } from '../errors.ts'
import { Time } from '../functions/time.ts'
import type { SelectItem, Value } from '../language/syntax.ts'
import { type Evaluate, evaluator, type Meaning } from './evaluate.ts'
import type { JsonObject } from './row.ts'

/** Computes the columns of a result. `all` returns the fields for `*`. A time becomes a string. */
export function projection<Input>(
  items: readonly (SelectItem | '*')[],
  meaning: Meaning<Input>,
  all: (input: Input) => JsonObject,
): (input: Input) => JsonObject {
  const names = new Set<string>()
  const columns = items.map((item): readonly [string, Evaluate<Input>] | null => {
    if (item === '*') return null
    const name = nameOf(item)
    if (names.has(name)) {
      const { at, text } = item.expression
      throw new SqlError(`two columns are called ${name}. Give this one another name: ${text} as other`, at)
    }
    names.add(name)
    return [name, evaluator(item.expression, meaning)]
  })
  return (input) => {
    // An assignment would not create a column called `__proto__`.
    return Object.fromEntries(
      columns
        .flatMap((column): [string, Value][] =>
          column === null ? Object.entries(all(input)) : [[column[0], column[1](input)]],
        )
        .map(([name, value]) => [name, value instanceof Time ? String(value) : value]),
    )
  }
}

function nameOf({ name, expression }: SelectItem): string {
  if (name !== null) return name
  return expression.type === 'column' ? String(expression.path.at(-1)) : expression.text.replaceAll(/\s+/g, ' ')
}
