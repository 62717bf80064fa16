import { expect, it } from 'vitest'
import { decimalSchema } from '../../data/schema.ts'
import type { DeclaredColumn } from './database.ts'
import { mergesKeys } from './key-forms.ts'

const UUID = '0f8fad5b-d9cb-469f-a165-70867728950e'
const columnOf = (fullType: string) => ({ type: fullType.replace(/\(.*/, ''), fullType }) as DeclaredColumn

it.each([
  ['int(11)', '42', ['42.0', '4.2e1', '042', ' 42', '42a', '0x2A']],
  ['bigint', '0', ['-0', '']],
  ['numeric', '1.5', ['1.50', '15e-1']],
  ['numeric(6,2)', '1.50', ['1.5', '1.500']],
  ['double precision', '0.5', ['.5', '0.50']],
  ['uuid', UUID, [UUID.toUpperCase(), UUID.replaceAll('-', '')]],
  ['boolean', 'true', ['t', 'TRUE', '1']],
  ['date', '2024-02-09', ['2024-2-9', '20240209']],
  ['text', '042', []],
])('a column of type %s takes a text key in one form', (type, canonical, others) => {
  const isMerged = (value: string): boolean => mergesKeys(columnOf(type), { column: 'id', schema: null, value }, false)
  expect([canonical, ...others].filter(isMerged)).toEqual(others)
})

it('takes a decimal key with any scale', () => {
  expect(mergesKeys(columnOf('numeric'), { column: 'id', schema: decimalSchema(2), value: '1.50' }, false)).toBe(false)
})
