import { SimRandom } from '@ottla/io-sim'
import { ErrorCode, type ShareRecord } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { defaultShareStateConfig } from './config.ts'
import { ShareStateShard } from './shard.ts'
import type { StateBatch } from './state-batches.ts'

const KEY = { groupId: 'g', topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', partition: 0 }
const SEEDS = 60
const STEPS = 150

/** Knows the state of each single record, and nothing about logs and snapshots. */
class SlowState {
  leaderEpoch = 0
  stateEpoch = 0
  startOffset = -1
  readonly records = new Map<number, string>()

  clone(): SlowState {
    const { leaderEpoch, stateEpoch, startOffset, records } = this
    return Object.assign(new SlowState(), { leaderEpoch, stateEpoch, startOffset, records: new Map(records) })
  }

  write(startOffset: number, { firstOffset, lastOffset, deliveryState, deliveryCount }: StateBatch): void {
    this.startOffset = startOffset
    for (let offset = firstOffset; offset <= lastOffset; offset++) {
      const [state = -1, count = -1] = this.records.get(offset)?.split('/').map(Number) ?? []
      const isNewer = deliveryCount > count || (deliveryCount === count && deliveryState > state)
      if (isNewer) this.records.set(offset, `${deliveryState}/${deliveryCount}`)
    }
    for (const offset of this.records.keys()) {
      if (offset < startOffset) this.records.delete(offset)
    }
  }
}

it('has the same state as a slow model, also after lost records and moves', () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new SimRandom(seed)
    const log: ShareRecord[] = []
    const newShard = (): ShareStateShard =>
      new ShareStateShard({
        config: { ...defaultShareStateConfig, updatesPerSnapshot: seed % 5 },
        timers: { schedule: () => {}, cancel: () => {} },
        partitionExists: () => true,
        prune: () => {},
      })
    let shard = newShard()
    let committed = 0
    const replay = (record: ShareRecord, offset: number): void => {
      shard.timeline.advance(offset)
      shard.replay(offset, record)
    }
    const run = <T>({ records, reply }: { readonly records: readonly ShareRecord[]; readonly reply: T }): T => {
      for (const record of records) replay(record, log.push(record) - 1)
      return reply
    }
    const initialize = (epoch: number, startOffset: number) =>
      run(shard.initialize(KEY, { stateEpoch: epoch, startOffset }, 0)).errorCode
    initialize(0, -1)
    let model = new SlowState()
    let safe = model.clone()
    committed = log.length

    for (let step = 0; step < STEPS; step++) {
      const choice = random.below(100)
      if (choice < 70) {
        const firstOffset = Math.max(model.startOffset, 0) + random.below(8)
        const batch = {
          firstOffset,
          lastOffset: firstOffset + random.below(5),
          deliveryState: [0, 2, 4][random.below(3)]!,
          deliveryCount: random.below(4),
        }
        const startOffset = Math.max(model.startOffset, 0) + random.below(3)
        const leaderEpoch = model.leaderEpoch - (random.below(10) === 0 ? 1 : 0)
        const change = { leaderEpoch, stateEpoch: -1, startOffset, deliveryCompleteCount: 0, stateBatches: [batch] }
        const { errorCode } = run(shard.write(KEY, change, 0))
        const isFenced = leaderEpoch !== -1 && leaderEpoch < model.leaderEpoch
        expect(errorCode, `seed ${seed}`).toBe(isFenced ? ErrorCode.FENCED_LEADER_EPOCH : ErrorCode.NONE)
        if (!isFenced) model.write(startOffset, batch)
      } else if (choice < 80) {
        model.leaderEpoch = Math.max(0, model.leaderEpoch + random.below(2))
        run(shard.read(KEY, model.leaderEpoch, 0))
      } else if (choice < 83) {
        const epoch = model.stateEpoch + random.below(2)
        expect(initialize(epoch, 5)).toBe(ErrorCode.NONE)
        const isDuplicate = epoch === model.stateEpoch && model.startOffset === 5
        if (!isDuplicate) {
          model = Object.assign(new SlowState(), { leaderEpoch: model.leaderEpoch, stateEpoch: epoch, startOffset: 5 })
        }
      } else if (choice < 93) {
        committed = log.length
        safe = model.clone()
        shard.timeline.commitTo(committed)
      } else {
        // The log loses what is not committed. Sometimes another shard continues.
        log.length = committed
        model = safe.clone()
        if (random.below(2) === 0) {
          shard.timeline.revertTo(committed)
        } else {
          shard = newShard()
          log.forEach(replay)
          shard.timeline.commitTo(committed)
        }
      }
      const state = shard.read(KEY, -1, 0).reply
      if ('errorCode' in state) throw new Error(`seed ${seed}: ${state.errorMessage}`)
      const records = state.stateBatches.flatMap(({ firstOffset, lastOffset, deliveryState, deliveryCount }) =>
        Array.from({ length: lastOffset - firstOffset + 1 }, (_, i) => [
          firstOffset + i,
          `${deliveryState}/${deliveryCount}`,
        ]),
      )
      const expected = [...model.records].sort(([a], [b]) => a - b)
      expect({ seed, step, start: state.startOffset, epoch: state.stateEpoch, records }).toEqual({
        seed,
        step,
        start: model.startOffset,
        epoch: model.stateEpoch,
        records: expected,
      })
    }
  }
})
