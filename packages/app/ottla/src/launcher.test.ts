import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

const LIKE_NODE_20 = 'data:text/javascript,delete Map.groupBy; delete Promise.withResolvers'
const COMMAND = `
const { promise, resolve } = Promise.withResolvers()
resolve(Map.groupBy(new Set('abc'), (_, index) => index % 2))
promise.then((groups) => console.log(JSON.stringify([...groups])))`

it('provides commands with the built-ins that Node 20 lacks', () => {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-launcher-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  for (const name of ['launcher.mjs', 'npm-process.mjs']) {
    copyFileSync(join(import.meta.dirname, '..', name), join(dir, name))
  }
  writeFileSync(join(dir, 'command.js'), COMMAND)
  const output = execFileSync(process.execPath, ['--import', LIKE_NODE_20, join(dir, 'launcher.mjs')], {
    env: { ...process.env, XDG_CACHE_HOME: dir },
    encoding: 'utf8',
  })
  expect(output.trim()).toBe('[[0,["a","c"]],[1,["b"]]]')
})
