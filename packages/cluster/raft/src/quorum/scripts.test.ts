/** `OTTLA_REWRITE=1` replaces the expected traces. Commit only changes that you can explain. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { runScript } from './script.test-support.ts'

const dir = join(import.meta.dirname, 'testdata')

for (const name of readdirSync(dir).sort()) {
  test(name, () => {
    const path = join(dir, name)
    const text = readFileSync(path, 'utf8')
    const actual = runScript(text)
    if (process.env['OTTLA_REWRITE'] === '1') writeFileSync(path, actual)
    else expect(actual).toBe(text)
  })
}
