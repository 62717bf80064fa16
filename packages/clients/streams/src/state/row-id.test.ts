import { expect, it } from 'vitest'
import { encodeTimeKey, lengthPrefixedKey, MemoryTable } from './table.ts'
import { TimedTable } from './timed-table.ts'

it.each([-5, 0, 2 ** 31, 2 ** 32 - 1, 1_771_056_000_123])('keeps the persisted key layout at the time %d', (time) => {
  for (const key of ['', 'a\xff\0', 'k'.repeat(300)]) {
    const table = new MemoryTable()
    const rows = new TimedTable(table, { retentionMs: 1000 })
    rows.set(key, time, -time, Buffer.from('v'), 1)
    const id = `${encodeTimeKey(Math.floor(time / 1000))}k${lengthPrefixedKey(key)}${encodeTimeKey(time)}${encodeTimeKey(-time)}`
    expect(table.get(id)).not.toBeNull()
    expect(rows.ofKey(key, time, time)).toHaveLength(1)
    expect(rows.ofKey(key, time - 1, time - 1)).toEqual([])
  }
})
