import { expect, it } from 'vitest'
import { compareKinds } from './type-kinds.ts'

it.for([
  ['real[]', 'DOUBLE PRECISION[]', 'incompatible'],
  ['double precision[]', 'BIGINT[]', 'incompatible'],
  ['date[]', 'TIMESTAMP[]', 'incompatible'],
  ['double precision[]', 'INT[]', 'assignable'],
  ['uuid[]', 'TEXT[]', 'assignable'],
  ['tinyint', 'BOOLEAN', 'same'],
  ['longtext', 'JSON', 'same'],
] as const)('a column of type %s and values of type %s are %s', ([column, value, relation]) => {
  expect(compareKinds(column, value)).toBe(relation)
})
