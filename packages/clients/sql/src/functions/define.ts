import type { Decimal } from '@ottla/base'
import type { Value } from '../language/syntax.ts'
import type { Time } from './time.ts'

export type Numeric = number | bigint | Decimal

/** With `?`, the argument may be missing. */
export type Kind = 'number' | 'text' | 'boolean' | 'time' | 'any'
type Param = Kind | `${Kind}?`

interface Kinds {
  readonly number: Numeric
  readonly text: string
  readonly boolean: boolean
  readonly time: Time
  readonly any: Value
}

type Arg<P> = P extends `${infer K extends Kind}?` ? Kinds[K] | undefined : P extends Kind ? Kinds[P] : never

/** A function of SQL. If an argument is null, the result is null, and `run` is not called. */
export interface SqlFunction {
  readonly params: readonly Param[]
  /** The last argument may be repeated. */
  readonly isOpen: boolean
  /** `run` gets nulls, too. */
  readonly takesNull: boolean
  readonly run: (...args: readonly Value[]) => Value
}

type Options = Partial<Pick<SqlFunction, 'isOpen' | 'takesNull'>>

export function define<const P extends readonly Param[]>(
  params: P,
  run: (...args: { [I in keyof P]: Arg<P[I]> }) => Value,
  { isOpen = false, takesNull = false }: Options = {},
): SqlFunction {
  return { params, run: run as unknown as SqlFunction['run'], isOpen, takesNull }
}

/** For functions with any number of arguments of one kind. */
export function defineOpen<K extends Kind>(
  kind: K,
  run: (...args: readonly Kinds[K][]) => Value,
  options: Options = {},
): SqlFunction {
  return { params: [kind], run: run as unknown as SqlFunction['run'], isOpen: true, takesNull: false, ...options }
}
