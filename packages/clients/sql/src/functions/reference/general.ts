import type { Category } from './entry.ts'

export const general: Category = {
  title: 'Nulls, comparisons and keys',
  type: 'SCALAR',
  entries: {
    as_value: {
      signatures: ['(key T) -> T'],
      description: 'Copies a key column into the value of the records that a persistent query writes.',
      example: { expression: 'as_value(x)', x: [17], result: '17' },
    },
    coalesce: {
      signatures: ['(values T...) -> T'],
      description: 'Returns the first argument that is not null.',
      example: { expression: "coalesce(null, 'unknown')", result: '"unknown"' },
    },
    greatest: {
      signatures: ['(values T...) -> T'],
      description: 'Returns the largest argument, ignoring nulls.',
      example: { expression: 'greatest(3, null, 7)', result: '7' },
    },
    least: {
      signatures: ['(values T...) -> T'],
      description: 'Returns the smallest argument, ignoring nulls.',
      example: { expression: 'least(3, null, 7)', result: '3' },
    },
    nullif: {
      signatures: ['(value T, other T) -> T'],
      description: 'Returns null if both arguments are equal, and otherwise the first.',
      example: { expression: "nullif('n/a', 'n/a')", result: 'null' },
    },
  },
}
