/** Tests the invariants. Each test adds a bug, and a random run must find the rule that it breaks. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { Ballot } from './ballot.ts'
import type { DriverBug } from './cluster.test-support.ts'
import { Leadership } from './leadership.ts'
import { runRandomly } from './random.test-support.ts'
import { runScript } from './script.test-support.ts'

const STEPS = 3000
const MOST_SEEDS = 20

/** Runs a script that normally breaks no rule. Returns the rule that it breaks now. */
function brokenByScript(name: string, bug?: DriverBug): string | null {
  try {
    runScript(readFileSync(join(import.meta.dirname, 'testdata', name), 'utf8'), bug)
    return null
  } catch (error) {
    return (error as Error).message.split(',')[0]!
  }
}

/** The first rule that a random run breaks, or null if no run does. */
function brokenRule(bug?: DriverBug): string | null {
  for (let seed = 1; seed <= MOST_SEEDS; seed++) {
    try {
      runRandomly(seed, STEPS, bug === undefined ? {} : { bug })
    } catch (error) {
      return (error as Error).message.split(',')[0]!
    }
  }
  return null
}

afterEach(() => void vi.restoreAllMocks())

test('a vote that is stored after the response', () => {
  expect(brokenRule('stores votes late')).toBe('R2')
})

test('an acknowledgement before the flush', () => {
  expect(brokenRule('reports flushes that did not happen')).toBe('R5')
})

test('a leader that starts again and leads the same epoch', () => {
  expect(brokenByScript('restarted-leader.txt', 'forgets that it led')).toBe('R9')
})

test('a snapshot above the high watermark', () => {
  expect(brokenRule('takes snapshots above the high watermark')).toBe('R11')
})

test('a leader that commits records of earlier epochs as soon as a majority has them', () => {
  vi.spyOn(Leadership.prototype, 'advance').mockImplementation(function (this: Leadership) {
    const ends = [...this.voters.values()].map(({ endOffset }) => endOffset).sort((a, b) => b - a)
    const majorityEnd = ends[Math.floor(ends.length / 2)]!
    if (majorityEnd <= this.highWatermark) return false
    this.highWatermark = majorityEnd
    return true
  })
  expect(brokenByScript('earlier-epochs.txt')).toBe('R4')
})

test('two concurrent voter changes', () => {
  vi.spyOn(Leadership.prototype, 'checkVoterChange').mockReturnValue(null)
  expect(brokenRule()).toBe('R10')
})

test('a node that starts an election after losing the pre-vote', () => {
  vi.spyOn(Ballot.prototype, 'record').mockImplementation(function (this: Ballot, voterId: number) {
    this.votes.set(voterId, true)
  })
  expect(brokenByScript('early-election-in-vain.txt')).toBe('R13')
})
