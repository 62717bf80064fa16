/**
 * Plays scripts for the state of a share partition. A line is `COMMAND => RESULT`. `A` is a member, `0-9` are offsets.
 *
 *   log 0-9 10-19             the batches of the log
 *   limits locks=2000 deliveries=5 lock=30 renew=yes dead-letters=no
 *   load 5 5-9:2:1 ...        a new leader reads the stored state: start offset, and offsets:state:deliveries
 *   fetch A [max=500] [batch=500] [exact] [hidden=10-19]
 *   ack A 0-9 accept          one type for all, or one for each record, as in `accept,release,gap`
 *   leave A
 *   tick 30                   seconds
 *   trim 10                   retention deletes all records below this offset
 *   hold                      from now on, the coordinator does not answer
 *   stored, refused           the coordinator answers everything that it held
 *   bury                      copies to the dead letter queue what the group has given up
 *   state
 */
import { ErrorCode } from '@ottla/protocol'
import type { OffsetRange } from './in-flight-records.ts'
import { AcknowledgeType, RecordState } from './record-state.ts'
import { type Change, type ShareLimits, SharePartitionState, type StateBatch } from './share-partition-state.ts'

const ARROW = ' => '

export function playScript(text: string): string {
  const player = new Player()
  return text
    .split('\n')
    .map((line) => {
      const command = line.split(ARROW)[0]!.trimEnd()
      if (command === '' || command.startsWith('#')) return line
      const result = player.play(command)
      return result === '' ? command : `${command.padEnd(40)}${ARROW}${result}`
    })
    .join('\n')
}

class Player {
  #log: OffsetRange[] = []
  #limits: ShareLimits = {
    lockDurationMs: 30_000,
    maxDeliveryCount: 5,
    maxRecordLocks: 2000,
    allowsRenewal: true,
    usesDeadLetters: false,
  }
  #now = 0
  #held: Change[] | null = null
  #state = new SharePartitionState(0, [], () => this.#limits)

  play(line: string): string {
    const [command = '', ...words] = line.split(/\s+/)
    const options = new Map(words.map((word) => [word.split('=')[0]!, word.split('=')[1] ?? '']))
    const [member = ''] = words
    switch (command) {
      case 'log':
        this.#log = words.map(rangeOf)
        return ''
      case 'limits':
        this.#limits = limitsOf(options, this.#limits)
        return ''
      case 'load': {
        const stored = words.slice(1).map((word): StateBatch => {
          const [offsets = '', state, deliveryCount] = word.split(':')
          return { ...rangeOf(offsets), state: Number(state) as RecordState, deliveryCount: Number(deliveryCount) }
        })
        this.#state = new SharePartitionState(Number(member), stored, () => this.#limits)
        return ''
      }
      case 'fetch':
        return this.#fetch(member, options)
      case 'ack': {
        const types = words[2]!.split(',').map((name) => AcknowledgeType[name.toUpperCase() as 'ACCEPT'])
        return this.#store(this.#state.acknowledge(member, [{ ...rangeOf(words[1]!), types }], this.#now))
      }
      case 'leave':
        return this.#store(this.#state.release(member))
      case 'bury':
        return this.#store(this.#state.archiveDeadLetters())
      case 'tick':
        this.#now += Number(member) * 1000
        return textOf(this.#state.expire(this.#now)) || 'nothing'
      case 'trim':
        this.#log = this.#log.filter(({ last }) => last >= Number(member))
        this.#state.logStartMoved(Number(member))
        return ''
      case 'hold':
        this.#held = []
        return ''
      case 'stored':
      case 'refused': {
        for (const change of this.#held!) this.#state.settle(change, command === 'stored')
        this.#held = null
        return ''
      }
      case 'state': {
        const { startOffset, inFlightRecords, deliveryCompleteCount } = this.#state
        return `start=${startOffset} in-flight=${inFlightRecords} complete=${deliveryCompleteCount}`
      }
      default:
        throw new Error(`unknown command ${command}`)
    }
  }

  #fetch(memberId: string, options: ReadonlyMap<string, string>): string {
    const fetchOffset = this.#state.nextFetchOffset
    if (fetchOffset === null) return 'full'
    const isHidden = ({ first, last }: OffsetRange): boolean => options.get('hidden') === `${first}-${last}`
    const acquired = this.#state.acquire(
      {
        memberId,
        fetchOffset,
        batches: this.#log
          .filter(({ last }) => last >= fetchOffset)
          .map((range) => ({ ...range, isHidden: isHidden(range) })),
        maxRecords: Number(options.get('max') ?? 500),
        batchSize: Number(options.get('batch') ?? 500),
        isExact: options.has('exact'),
      },
      this.#now,
    )
    return (
      acquired.map(({ first, last, deliveryCount }) => `${first}-${last} x${deliveryCount}`).join(', ') || 'nothing'
    )
  }

  #store(change: Change | number): string {
    if (typeof change === 'number') return Object.entries(ErrorCode).find(([, code]) => code === change)![0]
    if (this.#held === null) this.#state.settle(change, true)
    else this.#held.push(change)
    return textOf(change.batches) || 'nothing to store'
  }
}

function rangeOf(text: string): OffsetRange {
  const [first, last] = text.split('-').map(Number)
  return { first: first!, last: last ?? first! }
}

function limitsOf(options: ReadonlyMap<string, string>, before: ShareLimits): ShareLimits {
  return {
    lockDurationMs: Number(options.get('lock') ?? before.lockDurationMs / 1000) * 1000,
    maxDeliveryCount: Number(options.get('deliveries') ?? before.maxDeliveryCount),
    maxRecordLocks: Number(options.get('locks') ?? before.maxRecordLocks),
    allowsRenewal: options.has('renew') ? options.get('renew') === 'yes' : before.allowsRenewal,
    usesDeadLetters: options.has('dead-letters') ? options.get('dead-letters') === 'yes' : before.usesDeadLetters,
  }
}

function textOf(batches: readonly StateBatch[]): string {
  const nameOf = (wanted: number): string =>
    Object.entries(RecordState)
      .find(([, state]) => state === wanted)![0]
      .toLowerCase()
  return batches.map((one) => `${one.first}-${one.last} ${nameOf(one.state)} x${one.deliveryCount}`).join(', ')
}
