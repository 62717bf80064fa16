import type { Decimal } from '@ottla/base'
import type { Value } from '../language/syntax.ts'
import type { JsonObject } from '../plan/row.ts'
import { ANY, commonType, type SqlType } from '../types/type.ts'
import type { Time } from './time.ts'

export type Numeric = number | bigint | Decimal

interface ValueByKind {
  readonly number: Numeric
  readonly text: string
  readonly boolean: boolean
  readonly time: Time
  readonly bytes: Buffer
  readonly array: readonly Value[]
  readonly map: JsonObject
  readonly any: Value
}

export type Kind = keyof ValueByKind
/** A `?` suffix marks an optional parameter. */
type Param = Kind | `${Kind}?`

type Arg<P> = P extends `${infer K extends Kind}?`
  ? ValueByKind[K] | undefined
  : P extends Kind
    ? ValueByKind[P]
    : never

/** The type of the result, or how it follows from the types of the arguments. */
type ResultType = SqlType | ((types: readonly SqlType[]) => SqlType)

/** A scalar function. Unless `acceptsNull` is set, a null argument yields null without calling `run`. */
export interface SqlFunction {
  readonly params: readonly Param[]
  readonly returns: ResultType
  /** The last argument may be repeated. */
  readonly isVariadic: boolean
  /** Calls `run` even if an argument is null. */
  readonly acceptsNull: boolean
  readonly run: (...args: readonly Value[]) => Value
  /** Selects another definition for these argument types. */
  readonly overload?: (types: readonly SqlType[]) => SqlFunction | undefined
  /** Checks the literal arguments at plan time, and throws SqlError. Other arguments are undefined. */
  readonly checkLiterals?: (args: readonly (Value | undefined)[]) => void
}

export type Functions = Readonly<Record<string, SqlFunction>>

type Options = Partial<Pick<SqlFunction, 'isVariadic' | 'acceptsNull'>>

export const firstArgType: ResultType = ([first]) => first!
export const commonArgType = (types: readonly SqlType[]): SqlType => commonType(types) ?? ANY

export function define<const P extends readonly Param[]>(
  params: P,
  returns: ResultType,
  run: (...args: { [I in keyof P]: Arg<P[I]> }) => Value,
  { isVariadic = false, acceptsNull = false }: Options = {},
): SqlFunction {
  return { params, returns, run: run as unknown as SqlFunction['run'], isVariadic, acceptsNull }
}

/** Defines a variadic function, which also receives nulls. */
export function defineVariadic(returns: ResultType, run: (...args: readonly Value[]) => Value): SqlFunction {
  return { params: ['any'], returns, run, isVariadic: true, acceptsNull: true }
}

/** An invalid pattern, unit or encoding would make every row null, so `check` refuses such a literal at plan time. */
export function withLiteralCheck(
  position: number,
  check: (text: string) => unknown,
  definition: SqlFunction,
): SqlFunction {
  return {
    ...definition,
    checkLiterals: (args) => {
      const literal = args[position]
      if (typeof literal === 'string') check(literal)
    },
  }
}
