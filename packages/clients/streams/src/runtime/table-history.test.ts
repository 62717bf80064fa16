import { expect, it } from 'vitest'
import { OffsetMetadata } from './offset-metadata.ts'
import { TableHistory } from './table-history.ts'

it('keeps the newest values within its limit, and fails for the others', () => {
  const history = new TableHistory('app', 10_000).open('0_0', new OffsetMetadata(), null).of('prices')
  const row = (time: number) => ({ value: Buffer.from(`${time}`), timestamp: time })
  for (let time = 0; time < 10_000; time += 10) history.replace('a', row(time), time + 10, false)
  expect(history.find('a', 9995, row(10_000))).toEqual(row(9990))
  expect(history.find('unknown', 5, null)).toBeNull()
  expect(() => history.find('a', 5, row(10_000))).toThrow(expect.objectContaining({ code: 'TABLE_HISTORY_LOST' }))
})
