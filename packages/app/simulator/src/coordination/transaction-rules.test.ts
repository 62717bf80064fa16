/** Each rule gets correct and broken logs. This proves that it can fail. */
import { expect, it } from 'vitest'
import { RuleViolations } from '../broken-rules.ts'
import { COORDINATION_RULES } from './coordination-rules.ts'
import { TransactionRules, type TransactionState } from './transaction-rules.ts'

/**
 * Returns the names of the broken rules. Events are separated by commas. `P` is a producer id and an epoch, as in
 * `1/0`.
 *
 *   STATUS P [PARTITION ...]    records P PARTITION    commit|abort P PARTITION [COORDINATOR-EPOCH]    stable OFFSET
 *   loss                        compacted
 */
function brokenBy(events: string): string[] {
  const broken = new RuleViolations(COORDINATION_RULES)
  const rules = new TransactionRules(broken)
  let end = 0
  const config = { cleanupCompact: false }
  for (const event of events.split(', ')) {
    if (event === 'loss') {
      rules.onStateLost(['id'])
      continue
    }
    if (event === 'compacted') {
      config.cleanupCompact = true
      continue
    }
    const [what, producer, ...rest] = event.split(' ') as [string, string, ...string[]]
    const [producerId, producerEpoch] = producer.split('/').map(Number) as [number, number]
    if (what === 'stable') {
      rules.checkLastStableOffset('t-0', {
        lastStableOffset: Number(producer),
        highWatermark: end,
        endOffset: end,
        config,
      })
    } else if (['records', 'commit', 'abort'].includes(what)) {
      const marker =
        what === 'records' ? null : { committed: what === 'commit', coordinatorEpoch: Number(rest[1] ?? 0) }
      rules.onBatchCommitted(`t-${rest[0]}`, { baseOffset: end++, producerId, producerEpoch, marker })
    } else {
      const partitions = new Map(rest.length === 0 ? [] : [['t', rest.map(Number)]])
      rules.onStateCommitted('id', {
        status: what as TransactionState['status'],
        producerId,
        producerEpoch,
        partitions,
      })
    }
  }
  return broken.violations.map(({ invariant }) => invariant)
}

const OPEN = 'Empty 1/0, Ongoing 1/0 0, records 1/0 0'
const DECIDED = `${OPEN}, PrepareCommit 1/1 0`
const MARKED = `${DECIDED}, commit 1/1 0 5`
const DONE = `${MARKED}, CompleteCommit 1/1`
const NEXT = `${DONE}, Ongoing 1/1 0, records 1/1 0`
const ABORTED_BY_LOSS = `${OPEN}, loss, abort 1/32767 0`

it.each([
  ['T3', 'a loss commits an open transaction', ABORTED_BY_LOSS, `${OPEN}, loss, commit 1/32767 0`],
  ['T6', 'a loss leaves a transaction open', `${ABORTED_BY_LOSS}, Empty 1/32767`, `${OPEN}, loss, Empty 1/32767`],
  ['T8', 'a producer survives a loss', `${MARKED}, loss, Empty 1/32767`, `${MARKED}, loss, CompleteCommit 1/1`],
  ['T8', 'an id is retired without a loss', `${DONE}, loss, Empty 1/32767, Empty 2/0`, `${DONE}, Empty 1/32767`],
  ['T1', 'readers pass an open transaction', `${OPEN}, stable 0`, `${OPEN}, stable 1`],
  ['T1', 'readers pass a transaction without a marker', `compacted, ${DECIDED}, stable 1`, `${DECIDED}, stable 1`],
  ['T1', 'readers pass an undecided transaction', `compacted, ${OPEN}, stable 0`, `compacted, ${OPEN}, stable 1`],
  ['T1', 'readers wait for a finished transaction', `${MARKED}, stable 2`, `${MARKED}, stable 0`],
  ['T3', 'a decision changes', DONE, `${MARKED}, CompleteAbort 1/1`],
  ['T3', 'a marker has another decision', MARKED, `${DECIDED}, abort 1/1 0`],
  ['T3', 'a marker comes before the decision', MARKED, `${OPEN}, commit 1/1 0`],
  [
    'T4',
    'the coordinator does not know a partition',
    `${OPEN}, Ongoing 1/0 0 1, records 1/0 1`,
    `${OPEN}, records 1/0 1`,
  ],
  ['T4', 'the coordinator forgets a partition', `${OPEN}, Ongoing 1/0 0 1`, `${OPEN}, Ongoing 1/0 1`],
  ['T5', 'an old epoch writes', `${DECIDED}, records 1/0 0`, `${DONE}, records 1/0 1`],
  ['T5', 'a late marker ends the next transaction', `${DONE}, commit 1/1 0 5`, `${NEXT}, commit 1/1 0 5`],
  ['T6', 'a partition gets no marker', DONE, `${DECIDED}, CompleteCommit 1/1`],
  ['T7', 'the next transaction writes too early', NEXT, `${MARKED}, records 1/1 0`],
  ['T8', 'the id changes too early', 'Empty 1/32766, Empty 2/0', 'Empty 1/32765, Empty 2/0'],
  ['T8', 'a producer gets the highest epoch', 'Empty 1/32766, PrepareAbort 1/32767', 'Empty 1/32766, Empty 1/32767'],
  ['T9', 'the epoch rises twice', `${OPEN}, PrepareAbort 1/1 0`, `${OPEN}, PrepareAbort 1/2 0`],
  ['T9', 'the old epoch stays valid', `${OPEN}, PrepareAbort 1/1 0`, `${OPEN}, PrepareAbort 1/0 0`],
  ['T12', 'a former coordinator writes a marker', `${MARKED}, commit 1/1 0 6`, `${MARKED}, commit 1/1 0 4`],
  [
    'T15',
    'an empty transaction writes a marker',
    `${DONE}, PrepareAbort 1/2`,
    `${DONE}, PrepareAbort 1/2, abort 1/2 0 5`,
  ],
])('%s finds that %s', (rule, _, sound, broken) => {
  expect(brokenBy(sound)).toEqual([])
  expect(brokenBy(broken)).toContain(rule)
})
