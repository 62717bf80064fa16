import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { installationState } from './npm.mjs'

const root = join(import.meta.dirname, '..')

const INSTALLED = {
  'node_modules/library': { version: '1.0.0' },
  'node_modules/linter': { version: '2.0.0', dev: true },
  'node_modules/native': { version: '1.0.0', optional: true, os: [process.platform], cpu: process.arch },
  'node_modules/workspace': { resolved: 'packages/workspace', link: true },
}
const LOCKED = { '': {}, ...INSTALLED, 'node_modules/binary': { version: '3.0.0', optional: true } }

test.each([
  ['nothing is installed', null, 'missing'],
  ['only the binaries of other platforms are absent', {}, 'current'],
  ['a binary for this platform is absent', { 'node_modules/native': undefined }, 'outdated'],
  ['a version differs', { 'node_modules/library': { version: '0.9.0' } }, 'outdated'],
  ['the version of an optional package differs', { 'node_modules/binary': { version: '2.0.0' } }, 'outdated'],
  ['development dependencies were omitted', { 'node_modules/linter': undefined }, 'outdated'],
  ['a new workspace is not linked', { 'node_modules/workspace': undefined }, 'outdated'],
])('the installation state when %s', (_, difference, expected) => {
  const directory = mkdtempSync(join(tmpdir(), 'ottla-npm-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  writeFileSync(join(directory, 'package-lock.json'), JSON.stringify({ packages: LOCKED }))
  mkdirSync(join(directory, 'node_modules'))
  if (difference !== null) {
    writeFileSync(join(directory, 'node_modules', '.package-lock.json'), JSON.stringify({ packages: LOCKED }))
    for (const [path, manifest] of Object.entries({ ...INSTALLED, ...difference })) {
      if (manifest === undefined) continue
      mkdirSync(join(directory, path))
      writeFileSync(join(directory, path, 'package.json'), JSON.stringify(manifest))
    }
  }
  expect(installationState(directory)).toBe(expected)
})

test('the installation that npm made in this clone counts as current', () => {
  expect(installationState(root)).toBe('current')
})
