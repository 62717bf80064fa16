import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { playScript } from './script.test-support.ts'

const DIRECTORY = new URL('../../testdata/share-partition/', import.meta.url)

/** UPDATE_SCRIPTS=1 writes the results again. Commit only changes that you understand. */
describe('scripts of share partitions', () => {
  for (const name of readdirSync(DIRECTORY)) {
    it(name.replace('.txt', '').replaceAll('_', ' '), () => {
      const file = new URL(name, DIRECTORY)
      const text = readFileSync(file, 'utf8')
      const played = playScript(text)
      if (process.env['UPDATE_SCRIPTS'] === '1') writeFileSync(file, played)
      else expect(played).toBe(text)
    })
  }
})
