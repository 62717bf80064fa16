/**
 * Runs scripts for the share coordinator. The group is always `workers`, and the topic `orders` has two partitions. A
 * batch is `FIRST-LAST:STATE/COUNT`, for example `3-5:acknowledged/1`.
 *
 *   init PARTITION [epoch=0] [start=-1]             read PARTITION [leader=-1]            delete PARTITION      summary PARTITION
 *   write PARTITION [leader=-1] [epoch=-1] [start=-1] [done=0] [BATCH ...]                delete-topic
 *   tick TIME      move (to another broker)         lose (uncommitted records)            stall (nothing is committed)     flow
 */
import { silentLogger } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import {
  createWriteShareGroupStateRequestPartitionData,
  createWriteShareGroupStateRequestStateBatch,
  ErrorCode,
  type ShareRecord,
} from '@ottla/protocol'
import { MovingCoordinator } from './moving-coordinator.test-support.ts'
import { ShareCoordinator } from './share-coordinator.ts'
import { defaultShareStateConfig } from './share-state/config.ts'
import type { Results } from './share-state/responses.ts'
import type { StateBatch } from './share-state/state-batches.ts'
import { errorName, milliseconds } from './test-support/script.ts'
import { type Arguments, blocksOf, parseCommand } from './test-support/script-blocks.ts'

const GROUP = 'workers'
const TOPIC = 'AAAAAAAAAAAAAAAAAAAAAQ'
const PARTITIONS = 2
const STATES = ['available', 'acquired', 'acknowledged', 'archiving', 'archived']
/** Small, so that scripts see snapshots. */
const UPDATES_PER_SNAPSHOT = 3

export async function runShareStateScript(text: string): Promise<string> {
  const player = new Player()
  await player.host.start()
  const output: string[] = []
  for (const { lines, commands } of blocksOf(text)) {
    output.push(...lines)
    if (commands !== null) output.push('----', ...(await player.play(commands)))
  }
  return output.join('\n')
}

class Player {
  readonly #clock = new SimClock()
  readonly #coordinator: ShareCoordinator
  readonly host: MovingCoordinator<ShareRecord>
  #trace: string[] = []
  #topicExists = true

  constructor() {
    this.#coordinator = new ShareCoordinator({
      config: { ...defaultShareStateConfig, updatesPerSnapshot: UPDATES_PER_SNAPSHOT },
      clock: this.#clock,
      logger: silentLogger,
      partitionCount: () => 1,
      partitionExists: (topicId, partition) => this.#topicExists && topicId === TOPIC && partition < PARTITIONS,
      prune: (_partition, offset) => void this.#trace.push(`prune before ${offset}`),
    })
    this.host = new MovingCoordinator(this.#clock, this.#coordinator, (record) => {
      this.#trace.push(`append ${recordText(record)}`)
    })
  }

  async play(commands: readonly string[]): Promise<string[]> {
    this.#trace = []
    for (const line of commands) {
      const { command, args } = parseCommand(line.replace(/^& /, ''))
      if (command === 'tick') {
        await this.#clock.runFor(milliseconds(args.words[0]!))
      } else if (command === 'move') {
        await this.host.move()
      } else {
        const done = this.#run(command, args).then((result) => {
          if (result !== null) this.#trace.push(`${command} ${result}`)
        })
        await (line.startsWith('& ') ? this.#clock.settle() : this.#clock.drive(done))
      }
    }
    return this.#trace.length === 0 ? ['(nothing)'] : this.#trace
  }

  async #run(command: string, { words, options }: Arguments): Promise<string | null> {
    const [number, ...batches] = words
    const partition = Number(number)
    const option = (name: string, otherwise: number): number => Number(options.get(name) ?? otherwise)
    const coordinator = this.#coordinator
    switch (command) {
      case 'init': {
        const asked = { partition, stateEpoch: option('epoch', 0), startOffset: option('start', -1), unknownTags: null }
        return resultText(await coordinator.initialize(request(asked)))
      }
      case 'read': {
        const asked = { partition, leaderEpoch: option('leader', -1), unknownTags: null }
        return resultText(await coordinator.read(request(asked)))
      }
      case 'write': {
        const asked = createWriteShareGroupStateRequestPartitionData({
          partition,
          leaderEpoch: option('leader', -1),
          stateEpoch: option('epoch', -1),
          startOffset: option('start', -1),
          deliveryCompleteCount: option('done', 0),
          stateBatches: batches.map((text) => createWriteShareGroupStateRequestStateBatch(batchOf(text))),
        })
        return resultText(await coordinator.write(request(asked)))
      }
      case 'delete':
        return resultText(await coordinator.delete(request({ partition, unknownTags: null })))
      case 'summary':
        return resultText(await coordinator.summary(request({ partition, leaderEpoch: -1, unknownTags: null })))
      case 'delete-topic':
        this.#topicExists = false
        coordinator.onMetadataUpdate({ topics: { deletedTopicIds: new Set([TOPIC]) } } as never)
        return null
      default:
        this.#arrange(command)
        return null
    }
  }

  #arrange(command: string): void {
    if (command === 'lose') this.host.log.lose(ErrorCode.NOT_ENOUGH_REPLICAS)
    else if (command === 'stall' || command === 'flow') this.host.stalled = command === 'stall'
    else throw new Error(`unknown command ${command}`)
  }
}

interface Request<P> {
  groupId: string
  topics: { topicId: string; partitions: P[]; unknownTags: null }[]
  unknownTags: null
}

function request<P>(asked: P): Request<P> {
  return {
    groupId: GROUP,
    topics: [{ topicId: TOPIC, partitions: [asked], unknownTags: null }],
    unknownTags: null,
  }
}

function batchOf(text: string): StateBatch {
  const [, first, last, state, count] = /^(\d+)-(\d+):(\w+)\/(\d+)$/.exec(text)!
  return {
    firstOffset: Number(first),
    lastOffset: Number(last),
    deliveryState: STATES.indexOf(state!),
    deliveryCount: Number(count),
  }
}

/** All fields of a result that are set. */
function resultText({
  results,
}: {
  results: readonly Results<{ errorCode: number; errorMessage: string | null }>[]
}): string {
  const { errorCode, errorMessage, ...state } = results[0]!.partitions[0]!
  if (errorCode !== ErrorCode.NONE) return `${errorName(errorCode)}: ${errorMessage}`
  return ['NONE', ...fieldTexts(state)].join(' ')
}

function recordText({ type, key, value }: ShareRecord): string {
  return [type, key.partition, ...(value === null ? ['deleted'] : fieldTexts(value))].join(' ')
}

const HIDDEN = new Set(['partition', 'unknownTags', 'createTimestamp', 'writeTimestamp', 'stateBatches'])

function fieldTexts(state: object): string[] {
  const fields = Object.entries(state).filter(([name]) => !HIDDEN.has(name))
  const batches = 'stateBatches' in state ? (state.stateBatches as StateBatch[]) : []
  return [
    ...fields.map(([name, value]) => `${name}=${value}`),
    ...batches.map(
      ({ firstOffset, lastOffset, deliveryState, deliveryCount }) =>
        `${firstOffset}-${lastOffset}:${STATES[deliveryState]}/${deliveryCount}`,
    ),
  ]
}
