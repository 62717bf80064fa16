import { expect, it } from 'vitest'
import { csvRows } from './csv-rows.ts'

async function read(chunks: AsyncIterable<string>): Promise<unknown[]> {
  return await Array.fromAsync(csvRows(chunks, ',', { stringColumn: [] }), (rows) => [...rows])
}

it('rejects a header with too many columns', async () => {
  async function* chunks(): AsyncGenerator<string> {
    yield `${','.repeat(200_000)}\n`
  }
  await expect(read(chunks())).rejects.toThrow('more than 100000 columns')
})

it('does not store each field of an endless row', async () => {
  async function* chunks(): AsyncGenerator<string> {
    yield `a,b\n${','.repeat(200_000)}\n`
  }
  await expect(read(chunks())).rejects.toThrow('has 100001')
})
