import type { Query } from '@ottla/sql'
import { expect, it, vi } from 'vitest'
import { LiveTable } from './live-table.ts'

const PROGRESS = { topic: 'orders', records: 3, existing: 3, rows: 0 }

function tableOf(rows: readonly object[]): LiveTable {
  const query = { snapshot: (maxRows: number) => ({ rows: rows.slice(0, maxRows), total: rows.length }) }
  return new LiveTable(query as unknown as Query, { columns: 80, rows: 5 })
}

it('shows the rows that fit, and replaces them in the next frame', async () => {
  const rows = [{ n: 1 }, { n: 2 }, { n: 3 }]
  const view = tableOf(rows)
  const first = 'n\n1\n2\n2 of 3 rows. Ctrl-C ends the query.\n'
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  try {
    await view.caughtUp(PROGRESS)
    rows.splice(0, 3)
    await view.caughtUp(PROGRESS)
    rows.push({ n: 2 }, { n: 3 })
    await view.caughtUp(PROGRESS)
    expect(write.mock.calls.map(([text]) => String(text))).toEqual([
      first,
      '\x1b[4A\x1b[Jnone of 3 records of orders matches. Waiting for new ones, until Ctrl-C.\n',
      '\x1b[1A\x1b[Jn\n2\n3\n2 rows. Ctrl-C ends the query.\n',
    ])
  } finally {
    write.mockRestore()
  }
})
