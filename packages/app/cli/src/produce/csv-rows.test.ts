import { expect, it } from 'vitest'
import { csvRows } from './csv-rows.ts'

it('rejects a header with too many columns', async () => {
  async function* chunks(): AsyncGenerator<string> {
    yield `${','.repeat(200_000)}\n`
  }
  await expect(csvRows(chunks(), ',', { stringColumn: [] }).next()).rejects.toThrow('more than 100000 columns')
})

it('does not store each field of an endless row', async () => {
  async function* chunks(): AsyncGenerator<string> {
    yield `a,b\n${','.repeat(200_000)}\n`
  }
  await expect(csvRows(chunks(), ',', { stringColumn: [] }).next()).rejects.toThrow('has 100001')
})
