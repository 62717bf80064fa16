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
  ['double', { type: 'int64' }, 2n ** 53n, 2n ** 53n + 1n],
  ['float', { type: 'int32' }, 2 ** 24, 2 ** 24 + 1],
  ['float', { type: 'bytes', name: LogicalType.decimal }, '1.50', '1234567.89'],
  ['date', { type: 'string', name: TextType.timestamp }, '2024-03-04T00:00:00.000000', '2024-03-04T05:06:07.000000'],
])('a column of type %s accepts another type only if the value survives', ([type, schema, exact, inexact]) => {
  const read = createRowReader(
    { type: 'struct', fields: [{ id: 1, name: 'v', required: false, type }] },
    { ignoresCase: false, requiresSameKind: false, onUnknown: () => {} },
  )
  const row: Schema = { type: 'struct', fields: [{ name: 'v', schema }] }
  expect(() => read({ v: exact }, row)).not.toThrow()
  expect(() => read({ v: inexact }, row)).toThrow('does not match the column type')
})

it.for<[type: string, isAccepted: boolean, schema: Schema, value: unknown]>([
  ['string', false, { type: 'int32' }, 9],
  ['string', false, { type: 'array', items: { type: 'string' } }, ['a']],
  ['int', false, { type: 'string' }, '9'],
  ['binary', false, { type: 'string' }, 'text'],
  ['date', false, { type: 'int32' }, 2024],
  ['timestamptz', false, { type: 'int64' }, 1_700_000_000],
  ['timestamp', false, { type: 'string', name: TextType.zonedTimestamp }, '2024-03-04T05:06:07Z'],
  ['timestamptz', true, { type: 'string', name: TextType.timestamp }, '2024-03-04T05:06:07'],
  ['decimal(38, 9)', true, { type: 'string', name: TextType.decimal }, '0.5'],
  ['long', true, { type: 'int16' }, 9],
])("a table's copy with a column of type %s accepts (%s) the schema %j", ([type, isAccepted, schema, value]) => {
  const reader = createRowReader(
    { type: 'struct', fields: [{ id: 1, name: 'v', required: false, type }] },
    { ignoresCase: false, requiresSameKind: true, onUnknown: () => {} },
  )
  const read = (): unknown => reader({ v: value }, { type: 'struct', fields: [{ name: 'v', schema }] })
  if (isAccepted) expect(read).not.toThrow()
  else expect(read).toThrow('does not match the column type')
})
