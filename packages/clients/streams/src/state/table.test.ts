import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { StateDir } from '@ottla/streams-state'
import { expect, onTestFinished, test } from 'vitest'
import { MemoryTable } from './table.ts'

test.each(['in memory', 'on disk'])('a table %s does not keep the fetch response of a value alive', (kind) => {
  const path = mkdtempSync(join(tmpdir(), 'ottla-table-'))
  const dir = new StateDir(path)
  onTestFinished(async () => {
    await dir.close()
    rmSync(path, { recursive: true })
  })
  const table = kind === 'in memory' ? new MemoryTable() : dir.table('rows/0')
  table.set('key', Buffer.alloc(1 << 20, 'x').subarray(100, 200), 0)
  const { value } = table.get('key')!
  expect([value.toString(), value.buffer.byteLength]).toEqual(['x'.repeat(100), 100])
})
