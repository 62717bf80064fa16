import { expect, it } from 'vitest'
import type { SqlResult } from '../../../src/sql-types.ts'
import { chartOf, measuresOf } from './chart.ts'

function result(label: string, ...rows: [string, string | null][]): SqlResult {
  const columns = [
    { name: label, isNumber: /^\d+$/.test(rows[0]![0]), isKey: true },
    { name: 'n', isNumber: true, isKey: false },
  ]
  return { columns, rows, total: rows.length, kind: 'table', isCaughtUp: true }
}

it('groups are bars, also if their key is a number', () => {
  const groups = result('id', ['7', '-2'], ['8', null])
  expect(measuresOf(groups)).toEqual(['n'])
  expect(chartOf(groups, 'n')).toEqual({
    isLine: false,
    points: [
      { label: '7', value: -2 },
      { label: '8', value: null },
    ],
  })
})

it('windows are a line in the order of time, with a place for each missing window', () => {
  const { isLine, points } = chartOf(result('WINDOWSTART', ['4000', '3'], ['0', '1'], ['1000', '2']), 'n')
  expect([isLine, points.map(({ value }) => value)]).toEqual([true, [1, 2, null, null, 3]])
})
