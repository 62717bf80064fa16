import { expect, it } from 'vitest'
import { TextType } from '../../data/logical-text.ts'
import { LogicalType, type Schema } from '../../data/schema.ts'
import { createRowReader } from './rows.ts'

it.for<[type: string, schema: Schema, exact: unknown, inexact: unknown]>([
  ['int', { type: 'string' }, '1234', '01234'],
  ['long', { type: 'string' }, '-1', '+49'],
  ['double', { type: 'string' }, '1.5', '1e3'],
  ['decimal(38, 9)', { type: 'string' }, '0.5', '007'],
  ['double', { type: 'bytes', name: LogicalType.decimal }, '1.50', '12345678901234567890.25'],
  ['date', { type: 'string', name: TextType.timestamp }, '2024-03-04T00:00:00.000000', '2024-03-04T05:06:07.000000'],
])('a column of type %s accepts another type only if the value survives', ([type, schema, exact, inexact]) => {
  const read = createRowReader(
    { type: 'struct', fields: [{ id: 1, name: 'v', required: false, type }] },
    { ignoresCase: false, onUnknown: () => {} },
  )
  const row: Schema = { type: 'struct', fields: [{ name: 'v', schema }] }
  expect(() => read({ v: exact }, row)).not.toThrow()
  expect(() => read({ v: inexact }, row)).toThrow('does not match the column type')
})
