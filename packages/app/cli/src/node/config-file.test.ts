import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { readProperties } from './config-file.ts'

function fileWith(text: string, encoding: BufferEncoding): string {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-properties-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  writeFileSync(join(dir, 'server.properties'), text, encoding)
  return join(dir, 'server.properties')
}

it.for(['log.dirs', 'log.dir', 'metadata.log.dir', 'ottla.remote.storage'])(
  'refuses UTF-8 in %s, which would name a new, empty directory',
  async (key) => {
    const line = `${key}=/home/jürgen/data\n`
    await expect(readProperties(fileWith(line, 'utf8'))).rejects.toThrow(`${key}=/home/j\\u00fcrgen/data`)
    expect((await readProperties(fileWith(line, 'latin1'))).get(key)).toBe('/home/jürgen/data')
  },
)
