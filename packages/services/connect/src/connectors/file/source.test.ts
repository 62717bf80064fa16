import { appendFileSync, copyFileSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { gzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished } from 'vitest'
import { readConfig } from '../../config/read.ts'
import type { SourceConnector, SourceRecord } from '../../connector.ts'
import type { Fields } from '../../data/values.ts'
import { fileSource } from './source.ts'

const source = fileSource as SourceConnector
const POLL = { timeout: 20_000 }

/** A task that can be restarted at its last offset. */
class Follower {
  readonly file: string
  readonly lines: unknown[] = []
  offset: Fields | null = null
  status: string | null = null
  #stop = new AbortController()
  #running = Promise.resolve()

  constructor(content: string | Buffer) {
    const dir = mkdtempSync(join(tmpdir(), 'follow-'))
    this.file = join(dir, 'access.log')
    writeFileSync(this.file, content)
    onTestFinished(() => this.stop().finally(() => rmSync(dir, { recursive: true })))
  }

  start(props: Record<string, string> = {}): void {
    this.#stop = new AbortController()
    const chunks = source.read({
      config: readConfig(source.config, { file: this.file, topic: 'lines', ...props }),
      props,
      name: 'in',
      signal: this.#stop.signal,
      logger: { log: () => {} } as never,
      reportRetry: (reason) => (this.status = reason),
      offsetOf: () => this.offset,
      onStored: () => {},
    })
    const read = async (): Promise<void> => {
      for await (const chunk of chunks as AsyncIterable<readonly SourceRecord[]>) {
        for (const record of chunk) if ('value' in record) this.lines.push(record.value)
        this.offset = chunk.at(-1)!.offset
      }
    }
    this.#running = read().catch((error: Error) => void (this.status = `failed: ${error.message}`))
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }

  async expectLines(text: string): Promise<void> {
    await expect.poll(() => this.lines.join(' '), POLL).toBe(text)
  }
}

const ROTATIONS: Readonly<Record<string, (file: string, to: string) => void>> = {
  rename: (file, to) => renameSync(file, to),
  copytruncate: (file, to) => copyFileSync(file, to),
  compress: (file, to) => {
    writeFileSync(`${to}.gz`, gzipSync(readFileSync(file)))
    rmSync(file)
  },
}

describe.each(Object.entries(ROTATIONS))('a log that is rotated by %s', (_name, rotate) => {
  it('is followed, including the lines just before the rotation', async () => {
    const log = new Follower('a1\na2\n')
    log.start()
    await log.expectLines('a1 a2')
    appendFileSync(log.file, 'a3\nunterminated')
    rotate(log.file, `${log.file}.1`)
    writeFileSync(log.file, 'b1\nb2\nb3\n')
    await log.expectLines('a1 a2 a3 unterminated b1 b2 b3')
    expect(log.status).toBeNull()
  })

  it('is read in order after two rotations while the task was stopped', async () => {
    const log = new Follower('a1\na2\n')
    writeFileSync(`${log.file}.3`, 'old\n')
    await sleep(20)
    appendFileSync(log.file, 'a3\n')
    log.start()
    await log.expectLines('a1 a2 a3')
    await log.stop()
    appendFileSync(log.file, 'a4\n')
    for (const [suffix, next] of [
      ['2', 'b1\n'],
      ['1', 'c1\nc2\nc3\nc4\n'],
    ]) {
      rotate(log.file, `${log.file}.${suffix}`)
      // The order of rotated files is that of their modification times.
      await sleep(20)
      writeFileSync(log.file, next!)
    }
    log.start()
    await log.expectLines('a1 a2 a3 a4 b1 c1 c2 c3 c4')
    expect(log.status).toBeNull()
  })
})

it('reads the lines that old workers still write to a renamed log, also after a restart', async () => {
  const log = new Follower('a1\n')
  log.start()
  await log.expectLines('a1')
  renameSync(log.file, `${log.file}.1`)
  writeFileSync(log.file, 'b1\n')
  await log.expectLines('a1 b1')
  appendFileSync(`${log.file}.1`, 'a2\n')
  await log.expectLines('a1 b1 a2')
  await log.stop()
  appendFileSync(`${log.file}.1`, 'a3\n')
  log.start()
  await log.expectLines('a1 b1 a2 a3')
  await sleep(20)
  appendFileSync(`${log.file}.1`, 'a4\n')
  await log.expectLines('a1 b1 a2 a3 a4')
  renameSync(`${log.file}.1`, `${log.file}.2`)
  renameSync(log.file, `${log.file}.1`)
  writeFileSync(log.file, 'c1\n')
  await log.expectLines('a1 b1 a2 a3 a4 c1')
})

it('says that its file does not exist, until it is created', async () => {
  const log = new Follower('')
  rmSync(log.file)
  log.start()
  await expect.poll(() => log.status, POLL).toContain('access.log does not exist')
  writeFileSync(log.file, 'a1\n')
  await log.expectLines('a1')
  expect(log.status).toBeNull()
})

it('starts over after a truncation without a copy, and says that lines may be missing', async () => {
  const log = new Follower('a1\n')
  log.start()
  await log.expectLines('a1')
  // A writer without O_APPEND continues at its old position.
  writeFileSync(log.file, '\0\0\0b1\n')
  await log.expectLines('a1 b1')
  expect(log.status).toContain('may be missing')
})

it('continues at an offset that has only a position, also if the file has been rotated since', async () => {
  const log = new Follower('a1\na2\n')
  log.offset = { position: 3 }
  log.start()
  await log.expectLines('a2')
  await log.stop()
  renameSync(log.file, `${log.file}.1`)
  writeFileSync(log.file, 'b1\nb2\nb3\n')
  log.offset = { position: 6 }
  log.start()
  await log.expectLines('a2 b1 b2 b3')
})

it.each([
  ['access.log', 'b2 b3'],
  ['access.log.1', 'a2 b1 b2 b3'],
])('asks which file a position belongs to if it fits both, and continues in %s', async (name, lines) => {
  const log = new Follower('a1\na2\n')
  renameSync(log.file, `${log.file}.1`)
  writeFileSync(log.file, 'b1\nb2\nb3\n')
  log.offset = { position: 3 }
  log.start()
  await expect.poll(() => log.status ?? log.lines.at(-1), POLL).toBeDefined()
  expect(log.status).toMatch(/^failed: .*ottla.position.file/)
  log.start({ 'ottla.position.file': name })
  await log.expectLines(lines)
})

it.each([
  [{ 'ottla.encoding': 'windows-1252' }, 'Köln'],
  [{ 'ottla.replace.invalid.text': 'true' }, 'K\uFFFDln'],
])('stops at invalid text, and continues with %j', async (props, city) => {
  const log = new Follower(Buffer.from('Bonn\r\nKöln\r\n', 'latin1'))
  log.start()
  await expect.poll(() => log.status, POLL).toMatch(/^failed: .* byte 6 .*ottla.encoding/)
  log.start(props)
  await log.expectLines(`Bonn ${city}`)
})

it('refuses a compressed file, which has no lines to follow', async () => {
  const props = { file: join(tmpdir(), 'access.log.2.gz'), topic: 'lines' }
  expect(await source.validate!(readConfig(source.config, props), props)).toEqual({
    file: expect.stringContaining('compressed') as string,
  })
})
