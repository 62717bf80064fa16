/**
 * Damages every bit of the finished segments and the files beside them, and cuts each at every byte. The log must find
 * the damage, or README.md must name it.
 *
 * @module-tag heavy
 */
import { batchSizeInBytes } from '@ottla/protocol'
import { beforeAll, describe, expect, it } from 'vitest'
import { parseEpochCheckpoint, parseOffsetCheckpoint } from '../directory/checkpoint-file.ts'
import {
  type Allowed,
  damageFile,
  damagesOf,
  type Files,
  makeSample,
  observe,
  START,
  uncleanly,
} from './damage-campaign.test-support.ts'

/** The files with damage that can go unnoticed (see README.md), and the responses that it may change. */
const UNDETECTABLE: readonly Allowed[] = [
  { file: /leader-epoch-checkpoint$/, questions: /^(epoch of|end of epoch)/ },
  { file: /\.txnindex$/, questions: /^aborted/ },
  { file: /partition\.metadata$/, questions: /^ends$/ },
]
/** Ends a test that hangs. */
const GUARD_MS = 600_000

let clean: Files
beforeAll(async () => {
  clean = await makeSample()
})

/** True for leader epochs that begin before the log does. A separate test covers these. */
function lowersLogStart(bytes: Buffer): boolean {
  return (parseEpochCheckpoint(bytes.toString())?.[0]?.startOffset ?? START) < START
}

/** True if the leader epoch of a batch differs, which neither the checksum nor a read can reveal. */
function changesEpoch(segment: Buffer, damaged: Buffer): boolean {
  for (let at = 0; at + 16 <= damaged.length; at += batchSizeInBytes(segment, at)) {
    if (damaged.readInt32BE(at + 12) !== segment.readInt32BE(at + 12)) return true
  }
  return false
}

/** Damages all files whose names match `ending`, and adds up the results. */
async function damage(files: Files, ending: RegExp, stepOf: (path: string) => number) {
  const sum = { cases: 0, same: 0, refused: 0, other: 0 }
  for (const path of files.keys()) {
    if (!ending.test(path)) continue
    const tally = await damageFile(files, path, stepOf(path), UNDETECTABLE, (bytes) => !lowersLogStart(bytes))
    for (const key of ['cases', 'same', 'refused', 'other'] as const) sum[key] += tally[key]
  }
  return sum
}

describe.each(['clean', 'unclean'])('after a %s stop', (stop) => {
  const files = (): Files => (stop === 'clean' ? clean : uncleanly(clean))
  /**
   * After a clean shutdown the files are trusted, so test all bits. After an unclean shutdown many files are rebuilt.
   */
  const step = stop === 'clean' ? 1 : 5

  it('damaged indexes change no response', { timeout: GUARD_MS }, async () => {
    const tally = await damage(files(), /\.(index|timeindex)$/, () => step)
    expect(tally.cases).toBeGreaterThan(600)
    expect(tally).toMatchObject({ same: tally.cases })
  })

  it('a damaged finished segment makes requests fail, but changes no result', { timeout: GUARD_MS }, async () => {
    const finished = [...files()].filter(([path]) => path.endsWith('.log')).sort(([a], [b]) => (a < b ? -1 : 1))
    finished.pop()
    expect(finished.length).toBeGreaterThan(1)
    for (const [path, bytes] of finished) {
      const tally = await damageFile(files(), path, step, [], (damaged) => !changesEpoch(bytes, damaged))
      expect(tally.other).toBeGreaterThan(tally.cases / 4)
    }
  })

  it('damaged producer snapshots change no response', { timeout: GUARD_MS }, async () => {
    const newest = [...clean.keys()]
      .filter((path) => path.endsWith('.snapshot'))
      .sort()
      .at(-1)
    const tally = await damage(files(), /\.snapshot$/, (path) => (path === newest ? step : 32))
    expect(tally.cases).toBeGreaterThan(300)
    expect(tally).toMatchObject({ same: tally.cases })
  })

  it('damaged checkpoints change no response, and a recovery point beyond the end is refused', {
    timeout: GUARD_MS,
  }, async () => {
    const tally = await damage(files(), /(recovery-point|replication)-offset-checkpoint$|cleanshutdown$/, () => 1)
    expect(tally.other).toBe(0)
    expect(tally.refused).toBeLessThan(12)
  })

  it('damaged meta.properties are refused, or used as they are', { timeout: GUARD_MS }, async () => {
    const tally = await damage(files(), /meta\.properties$/, () => step)
    expect(tally.other).toBe(0)
    expect(tally.refused).toBeGreaterThan(tally.cases / 5)
  })

  it('undetectable damage affects only the responses that depend on that file', {
    timeout: GUARD_MS,
  }, async () => {
    const epochs = await damage(files(), /leader-epoch-checkpoint$/, () => 1)
    expect(epochs.other).toBeLessThan(epochs.cases / 8)
    const aborted = await damage(files(), /\.txnindex$/, () => step)
    expect(aborted.other).toBeLessThan(aborted.cases / 3)
    const ids = await damage(files(), /partition\.metadata$/, () => step)
    expect(ids.refused).toBeGreaterThan(ids.cases / 3)
  })

  it('leader epochs that begin too early can reveal deleted records, but hide none', async () => {
    const path = [...files().keys()].find((name) => name.endsWith('leader-epoch-checkpoint'))!
    const right = (await observe(files()))!
    const cases = [...damagesOf(files().get(path)!)].filter(lowersLogStart)
    expect(cases).toHaveLength(3)
    for (const damaged of cases) {
      const seen = await observe(new Map([...files(), [path, damaged]]))
      expect(seen!['records']!.endsWith(right['records']!)).toBe(true)
    }
  })

  it('a damaged checkpoint of log starts can reveal deleted records, but hides none', {
    timeout: GUARD_MS,
  }, async () => {
    const path = [...files().keys()].find((name) => name.endsWith('log-start-offset-checkpoint'))!
    const whole = files().get(path)!
    const all = (await observe(new Map([...files()].filter(([name]) => name !== path))))!
    const right = (await observe(files()))!
    for (const damaged of damagesOf(whole)) {
      const said = parseOffsetCheckpoint(damaged.toString())?.find(({ topic }) => topic === 't')
      const start = said?.partition === 0 ? said.offset : 0
      const seen = await observe(new Map([...files(), [path, damaged]]))
      expect(Number(seen!['ends']!.split(' ')[0])).toBe(Math.min(start, START))
      expect(all['records']!.endsWith(seen!['records']!)).toBe(true)
      expect(seen!['records']!.endsWith(right['records']!)).toBe(true)
    }
  })
})
