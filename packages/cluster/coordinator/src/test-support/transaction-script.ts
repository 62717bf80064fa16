/**
 * Runs scripts for the transaction coordinator. `P` is a producer id and its epoch, as in `1/0`.
 *
 *   init ID [timeout=60s] [as=P]            add ID P TOPIC-0 ... [v=2] [hurry=yes]   verify ID P TOPIC-0 ...
 *   commit ID P [v=2]                       abort ID P [v=2]                 describe ID      list [STATE ...]
 *   refuse TOPIC-0 (takes no markers)       accept TOPIC-0                   tick TIME        move (to another broker)
 *   lose (uncommitted records)              stall (nothing is committed)     flow             version N (transaction.version)
 *   set-epoch ID N (as if the producer had started often)                    record-loss (of committed records)
 *
 * A line that begins with `&` does not wait for its response.
 */

import { pushAll } from '@ottla/base/arrays'
import { ErrorCode } from '@ottla/protocol'
import type { ProducerIdentity, ProducerResult } from '../transaction/shard.ts'
import type { TopicPartitions } from '../transaction/topic-partitions.ts'
import type { Transaction } from '../transaction/transaction.ts'
import type { TransactionWorld } from '../transaction-world.test-support.ts'
import { errorName, milliseconds } from './script.ts'
import { type Arguments, blocksOf, parseCommand } from './script-blocks.ts'

export async function runTransactionScript(text: string, world: TransactionWorld): Promise<string> {
  const player = new Player(world)
  const output: string[] = []
  for (const { lines, commands } of blocksOf(text)) {
    pushAll(output, lines)
    if (commands !== null) pushAll(output, ['----', ...(await player.play(commands))])
  }
  return output.join('\n')
}

class Player {
  readonly #world: TransactionWorld
  #trace: string[] = []

  constructor(world: TransactionWorld) {
    this.#world = world
    world.onAppend = ({ transactionalId, value }) => {
      this.#trace.push(`append ${transactionalId} ${value === null ? 'deleted' : stateOf(value)}`)
    }
    world.onMarker = ({ producerId, producerEpoch, committed, coordinatorEpoch }, partition) => {
      const what = committed ? 'commit' : 'abort'
      this.#trace.push(`marker ${partition} ${what} ${producerId}/${producerEpoch} coordinator=${coordinatorEpoch}`)
    }
  }

  async play(commands: readonly string[]): Promise<string[]> {
    this.#trace = []
    const { clock } = this.#world
    for (const line of commands) {
      const { command, args } = parseCommand(line.replace(/^& /, ''))
      const [first = '', second] = args.words
      if (command === 'set-epoch') await this.#world.setEpoch(first, Number(second))
      else if (command === 'record-loss') await this.#world.recordLoss()
      else if (command === 'tick') await clock.runFor(milliseconds(first))
      else if (command === 'move') await this.#world.host.move()
      else await this.#run(command, args, line.startsWith('& '))
    }
    return this.#trace.length === 0 ? ['(nothing)'] : this.#trace
  }

  async #run(command: string, args: Arguments, isLate: boolean): Promise<void> {
    const { clock } = this.#world
    const done = this.#command(command, args).then((result) => {
      if (result !== null) this.#trace.push(`${command} ${result}`)
    })
    await (isLate ? clock.settle() : clock.drive(done))
  }

  async #command(command: string, { words, options }: Arguments): Promise<string | null> {
    const { coordinator } = this.#world
    const [id = '', producer = '', ...others] = words
    const version = Number(options.get('v') ?? 2)
    switch (command) {
      case 'init': {
        const as = options.get('as')
        const timeoutMs = milliseconds(options.get('timeout') ?? '60s')
        return resultOf(await coordinator.initProducerId(id, timeoutMs, as === undefined ? null : producerOf(as)))
      }
      case 'add':
        return errorName(
          await coordinator.addPartitions(
            id,
            producerOf(producer),
            partitionsOf(others),
            version,
            !options.has('hurry'),
          ),
        )
      case 'verify': {
        const result = await coordinator.verifyPartitions(id, producerOf(producer), partitionsOf(others))
        return typeof result === 'number' ? errorName(result) : `missing=(${textOf(result)})`
      }
      case 'commit':
      case 'abort':
        return resultOf(await coordinator.endTransaction(id, producerOf(producer), command === 'commit', version))
      case 'describe': {
        const [one] = await coordinator.describe([id])
        if (one!.errorCode !== ErrorCode.NONE) return errorName(one!.errorCode)
        const { transactionState, producerId, producerEpoch, topics } = one!
        const partitions = textOf(new Map(topics.map(({ topic, partitions: indexes }) => [topic, indexes])))
        return `${transactionState} ${producerId}/${producerEpoch} (${partitions})`
      }
      case 'list': {
        const filter = { stateFilters: [...words], producerIdFilters: [], durationFilter: -1, matches: () => true }
        const { transactionStates, unknownStateFilters } = await coordinator.list(filter)
        const found = transactionStates.map((item) => `${item.transactionalId}:${item.transactionState}`)
        return [...found, ...unknownStateFilters.map((state) => `unknown:${state}`)].join(' ')
      }
      default:
        await this.#arrange(command, id)
        return null
    }
  }

  async #arrange(command: string, word: string): Promise<void> {
    const world = this.#world
    switch (command) {
      case 'refuse':
        world.refusing.add(word)
        return
      case 'accept':
        world.refusing.delete(word)
        return
      case 'lose':
        world.host.log.lose(ErrorCode.NOT_ENOUGH_REPLICAS)
        return
      case 'stall':
        world.host.stalled = true
        return
      case 'flow':
        world.host.stalled = false
        return
      case 'version':
        world.transactionVersion = Number(word)
        return
      default:
        throw new Error(`unknown command ${command}`)
    }
  }
}

function producerOf(text: string): ProducerIdentity {
  const [producerId, producerEpoch] = text.split('/').map(Number)
  return { producerId: producerId!, producerEpoch: producerEpoch! }
}

function partitionsOf(names: readonly string[]): TopicPartitions {
  const partitions = new Map<string, number[]>()
  for (const name of names) {
    const at = name.lastIndexOf('-')
    const topic = name.slice(0, at)
    partitions.set(topic, [...(partitions.get(topic) ?? []), Number(name.slice(at + 1))])
  }
  return partitions
}

function textOf(partitions: TopicPartitions): string {
  return Array.from(partitions, ([topic, indexes]) => indexes.map((index) => `${topic}-${index}`).join(' ')).join(' ')
}

function resultOf({ errorCode, producerId, producerEpoch }: ProducerResult): string {
  return producerId < 0 ? errorName(errorCode) : `${errorName(errorCode)} ${producerId}/${producerEpoch}`
}

function stateOf({ status, producerId, producerEpoch, nextProducerId, partitions }: Transaction): string {
  const next = nextProducerId < 0 ? '' : ` next=${nextProducerId}`
  return `${status} ${producerId}/${producerEpoch}${next}${partitions.size === 0 ? '' : ` (${textOf(partitions)})`}`
}
