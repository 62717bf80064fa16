/** Runs the code of each page in docs/client as one application. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { startKafka } from '@ottla/testing'
import { expect, it, vi } from 'vitest'

const DOCS = join(import.meta.dirname, '..', '..', '..', '..', 'docs', 'client')

/** What the code prints, and code that ends it. */
const pages: Readonly<Record<string, { readonly prints: readonly unknown[][]; readonly end?: string }>> = {
  'producer.md': { prints: [[0, 0], [2], ['MESSAGE_TOO_LARGE']] },
  'consumer.md': { prints: [[55], [true], ['{"total":3}', 'no such address'], [7], [0]] },
  'admin.md': {
    prints: [
      [1],
      ['payments', 'TOPIC_ALREADY_EXISTS'],
      [3, expect.any(Number)],
      [['0: null -> 0', '1: null -> 0', '2: null -> 0']],
      [0, 0],
    ],
    end: 'await kafka.close()',
  },
  'production.md': { prints: [[200, 'up'], [0], [2], [1], ['refunds'], [4, 4]] },
  'tracing.md': { prints: [['a book']], end: 'await kafka.close()' },
  'kafkajs.md': { prints: [['anna orders a book']], end: 'export { consumer }' },
}

it('has a test for each page', () => {
  expect(Object.keys(pages).sort()).toEqual(readdirSync(DOCS).sort())
})

it.each(Object.entries(pages))('the code of %s works', async (page, { prints, end = '' }) => {
  const blocks = [...readFileSync(join(DOCS, page), 'utf8').matchAll(/```ts\n(.*?)```/gs)].map(([, code]) => code!)
  const topics = page === 'admin.md' ? [] : [{ name: 'orders', partitions: 1 }]
  await using server = await startKafka({ topics })
  const program = [...blocks, end, '']
    .join('\n')
    .replace("'ottla/client'", JSON.stringify(new URL('index.ts', import.meta.url)))
    .replace("'ottla/kafkajs'", JSON.stringify(new URL('kafkajs.ts', import.meta.url)))
    .replace('localhost:9092', server.bootstrapServers)
  const dir = mkdtempSync(join(tmpdir(), 'ottla-docs-'))
  const printed: unknown[][] = []
  const log = vi.spyOn(console, 'log').mockImplementation((...values: unknown[]) => void printed.push(values))
  try {
    writeFileSync(join(dir, 'program.ts'), program)
    const { consumer } = (await import(pathToFileURL(join(dir, 'program.ts')).href)) as {
      consumer?: { disconnect(): Promise<void> }
    }
    await vi.waitFor(() => expect(printed).toEqual(prints), { timeout: 30_000 })
    await consumer?.disconnect()
  } finally {
    log.mockRestore()
    rmSync(dir, { recursive: true })
  }
})
