import { readFileSync, readlinkSync } from 'node:fs'
import { type Clock, silentLogger } from '@ottla/base'
import { BatchBuilder } from '@ottla/protocol'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { SearchResult } from './batches.ts'
import { IdleProcess } from './idle-process.ts'
import type { ChunkedJob } from './messages.ts'
import { MAX_FILE_BYTES } from './shared-file.ts'
import { SearchThread } from './thread.ts'

const REGISTRY = 'http://127.0.0.1:1'
const SCHED_IDLE = '5'
/** The process gets almost no time while other tests run. */
const SLOW = { timeout: 240_000, interval: 50 }

/** The bytes are in two chunks. */
function jobOf(totals = [5, 50, 7], note = ''): ChunkedJob {
  const builder = new BatchBuilder({})
  for (const total of totals) builder.append(1, null, Buffer.from(JSON.stringify({ total, note })))
  const batch = builder.build()
  const place = { topic: 'orders', partition: 0, from: 0, to: 3, outcomes: [], isCommitted: false }
  return {
    ...place,
    bytes: [batch.subarray(0, 20), batch.subarray(20)],
    filter: 'total > 10',
    columns: [],
    isWhole: false,
    isGentle: true,
  }
}

function offsetsOf(result: SearchResult | null): string[] | undefined {
  return result?.records.map(({ offset }) => offset)
}

/** The timers fire only when the test calls `fireTimers`, which returns their number. */
function open(chrt = 'chrt'): {
  idle: IdleProcess
  thread: SearchThread
  warnings: string[]
  fireTimers: () => number
} {
  const timers = new Set<() => void>()
  const schedule = (_ms: number, fire: () => void): { cancel: () => void } => {
    timers.add(fire)
    return { cancel: () => timers.delete(fire) }
  }
  const fireTimers = (): number => {
    const due = [...timers]
    timers.clear()
    for (const fire of due) fire()
    return due.length
  }
  const clock = { schedule } as unknown as Clock
  const warnings: string[] = []
  const logger = { ...silentLogger, log: (_level: string, message: string) => void warnings.push(message) }
  const idle = new IdleProcess({ clock, logger, registry: REGISTRY, chrt })
  const thread = new SearchThread(clock, REGISTRY, idle)
  onTestFinished(() => thread.close())
  return { idle, thread, warnings, fireTimers }
}

describe.runIf(process.platform === 'linux')('the idle process', () => {
  it('searches in the class SCHED_IDLE, and the thread takes over while it gets no time', SLOW, async () => {
    const { idle, thread, warnings, fireTimers } = open()
    expect(offsetsOf(await thread.run(jobOf()))).toEqual(['1'])
    const pid = idle.pid!
    await expect.poll(async () => offsetsOf(await idle.run(jobOf())), SLOW).toEqual(['1'])
    expect(readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ')[38]).toBe(SCHED_IDLE)

    process.kill(pid, 'SIGSTOP')
    const late = thread.run(jobOf())
    await expect.poll(fireTimers, SLOW).toBe(1)
    expect(offsetsOf(await late)).toEqual(['1'])
    // The next jobs do not wait for the process.
    expect(await idle.run(jobOf())).toBeNull()
    process.kill(pid, 'SIGCONT')
    await expect.poll(async () => offsetsOf(await idle.run(jobOf())), SLOW).toEqual(['1'])

    process.kill(pid, 'SIGSTOP')
    const lost = thread.run(jobOf())
    process.kill(pid, 'SIGKILL')
    expect(offsetsOf(await lost)).toEqual(['1'])
    await idle.run(jobOf())
    expect(idle.pid).not.toBeOneOf([pid, null])
    expect(warnings).toEqual([])
  })

  it('gives each job its own bytes, and leaves a job that is too large to the thread', SLOW, async () => {
    const { idle, thread, warnings } = open()
    await expect.poll(async () => offsetsOf(await idle.run(jobOf())), SLOW).toEqual(['1'])
    const jobs = [jobOf([50, 5, 50], 'x'.repeat(100_000)), jobOf([5, 5, 50]), jobOf([50])]
    const results = await Promise.all(jobs.map((job) => idle.run(job)))
    expect(results.map(offsetsOf)).toEqual([['0', '2'], ['2'], ['0']])

    const large = jobOf([50], 'x'.repeat(MAX_FILE_BYTES))
    expect(await idle.run(large)).toBeNull()
    expect(offsetsOf(await thread.run(large))).toEqual(['0'])
    expect(readlinkSync(`/proc/${idle.pid!}/fd/0`)).toMatch(/^\/dev\/shm\/.* \(deleted\)$/)
    expect(warnings).toEqual([])
  })

  it.each(['no-such-program', 'false'])('warns once and leaves the work to the thread if chrt is %s', async (chrt) => {
    const { idle, thread, warnings } = open(chrt)
    expect(offsetsOf(await thread.run(jobOf()))).toEqual(['1'])
    await expect.poll(() => warnings.length, SLOW).toBe(1)
    expect(offsetsOf(await thread.run(jobOf()))).toEqual(['1'])
    expect([idle.pid, warnings]).toEqual([null, [expect.stringContaining('searches delay producers more')]])
  })

  it('does not start for a plain list, or while nobody writes', async () => {
    const { idle, thread } = open()
    await thread.run({ ...jobOf(), filter: '' })
    await thread.run({ ...jobOf(), isGentle: false })
    expect(idle.pid).toBeNull()
  })
})
