import { NotInSampleError, SqlError } from '../errors.ts'
import type { Name, Value } from '../language/syntax.ts'
import { findByName, isOpen, type SqlType, typeText } from '../types/type.ts'
import { isObject } from './row.ts'

/** An expression whose names are resolved. */
export interface CompiledExpression<Input> {
  readonly type: SqlType
  readonly evaluate: (input: Input) => Value
}

/** A field of a struct. `path` is the text of the struct, for messages. */
export function compileFieldAccess<Input>(
  outer: CompiledExpression<Input>,
  { text, at }: Pick<Name, 'text' | 'at'>,
  path: string,
): CompiledExpression<Input> {
  const { type } = outer
  const field = type.kind === 'STRUCT' ? findByName(type.fields, text) : undefined
  if (type.kind === 'STRUCT' && field === undefined) {
    const hint = isOpen(type) ? `. If only some records have it, write _value.${path}.${text}` : ''
    throw new (isOpen(type) ? NotInSampleError : SqlError)(
      `unknown field \`${text}\`. ${path} has: ${type.fields.map(({ name }) => name).join(', ')}${hint}`,
      at,
    )
  }
  if (field === undefined && type.kind !== 'ANY') {
    throw new SqlError(`${path} has type ${typeText(type)}, and only a struct has fields`, at)
  }
  const name = field?.name ?? text
  return {
    type: field?.type ?? type,
    evaluate: (input) => {
      const value = outer.evaluate(input)
      return isObject(value) && Object.hasOwn(value, name) ? value[name]! : null
    },
  }
}
