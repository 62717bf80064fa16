import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { NodeDisk } from './disk.ts'

const directory = mkdtempSync(join(tmpdir(), 'ottla-lock-'))
const path = join(directory, '.lock')
afterAll(() => rmSync(directory, { recursive: true }))

/** The add-on's loader recognizes Alpine by this file. */
const AS_ON_ALPINE = `const { existsSync } = fs
  fs.existsSync = (path) => path === '/etc/alpine-release' || existsSync(path)`

function lockInAnotherProcess(preamble: string, nodeOptions: readonly string[] = []): string {
  const program = `import fs from 'node:fs'
    ${preamble}
    const { NodeDisk } = await import(${JSON.stringify(new URL('./disk.ts', import.meta.url))})
    try {
      const lock = await new NodeDisk().lock(${JSON.stringify(path)})
      await lock.release()
      console.log('locked')
    } catch (error) {
      console.log(error.code ?? error.message)
    }`
  const args = [...nodeOptions, '--input-type=module', '--eval', program]
  return execFileSync(process.execPath, args, { encoding: 'utf8' }).trim()
}

it('excludes other processes when the package finds no binary for Alpine', async () => {
  const lock = await new NodeDisk().lock(path)
  expect(lockInAnotherProcess(AS_ON_ALPINE)).toBe('ELOCKED')
  await lock.release()
  expect(lockInAnotherProcess(AS_ON_ALPINE)).toBe('locked')
})

it('loads without the add-on, but refuses to lock and explains why', () => {
  expect(lockInAnotherProcess('', ['--no-addons'])).toMatch(/^cannot lock the data directory.*fs-native-extensions/)
})
