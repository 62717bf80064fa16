import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { expect, it } from 'vitest'

/**
 * Makes a test of each script in a folder of `testdata`. `run` returns the script with its actual traces.
 * UPDATE_SCRIPTS=1 writes the traces again. Commit only changes that you understand.
 */
export function testScripts(folder: string, run: (text: string) => Promise<string>): void {
  const directory = new URL(`../testdata/${folder}/`, import.meta.url)
  for (const name of readdirSync(directory)) {
    it(name.replace('.txt', '').replaceAll('_', ' '), async () => {
      const file = new URL(name, directory)
      const text = readFileSync(file, 'utf8').trimEnd()
      const played = (await run(text)).trimEnd()
      if (process.env['UPDATE_SCRIPTS'] === '1') writeFileSync(file, `${played}\n`)
      else expect(played).toBe(text)
    })
  }
}
