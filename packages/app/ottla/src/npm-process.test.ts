import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'

const FILE = new URL('../npm-process.mjs', import.meta.url)
const PROGRAM = `import(${JSON.stringify(FILE)}).then(({ npmProcess }) => console.log(npmProcess()))`

/** Runs `npmProcess` in an application that this process starts in a shell, as npm does. */
function startedWith(script: string, env: Record<string, string>): string {
  const all = { ...process.env, npm_lifecycle_event: undefined, ...env, NODE: process.execPath, PROGRAM }
  return execFileSync('sh', ['-c', script], { env: all, encoding: 'utf8' }).trim()
}

it.skipIf(process.platform === 'win32')('finds npm, also if its shell is replaced by the application', () => {
  const npm = { npm_lifecycle_event: 'start' }
  expect(startedWith('exec "$NODE" -e "$PROGRAM"', npm)).toBe(String(process.pid))
  expect(startedWith('"$NODE" -e "$PROGRAM"; true', npm)).toBe(String(process.pid))
  expect(startedWith('exec "$NODE" -e "$PROGRAM"', {})).toBe('null')
})
