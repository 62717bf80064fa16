import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { type BundledLibrary, noticesOf } from './third-party.ts'

const dir = mkdtempSync(join(tmpdir(), 'ottla-notices-'))
afterAll(() => rmSync(dir, { recursive: true }))

function folderWith(...files: string[]): string {
  const folder = mkdtempSync(join(dir, 'library-'))
  for (const file of files) writeFileSync(join(folder, file), `text of ${file}`)
  return folder
}

const outer: BundledLibrary = {
  ecosystem: 'npm',
  name: 'outer',
  version: '1.0.0',
  folder: folderWith('LICENSE'),
  embedded: [{ ecosystem: 'cargo', name: 'inner', version: '2.0.0' }],
}

test('reproduces the licenses and notices of an embedded library', () => {
  expect(noticesOf([outer], () => folderWith('COPYING', 'LICENSE-MIT', 'NOTICE'))).toContain(
    'inner 2.0.0 (cargo), embedded in outer\n\ntext of COPYING\n\ntext of LICENSE-MIT\n\ntext of NOTICE\n',
  )
})

test('rejects an embedded library without a license file', () => {
  expect(() => noticesOf([outer], () => folderWith('README.md'))).toThrow('inner is bundled but has no license file')
})

test('names each license text that an offline build omits', () => {
  expect(noticesOf([outer])).toContain('inner 2.0.0 (cargo), embedded in outer\n\nThis build omits the license text')
})
