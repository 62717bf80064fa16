import type { SimClock } from '@ottla/io-sim'
import { ErrorCode } from '@ottla/protocol'
import { MemoryLog } from '@ottla/state-machine/testing'
import type { Coordinator } from './coordinator.ts'

/** Notes each appended record. */
class TracedLog<R> extends MemoryLog<R> {
  onAppend: (record: R) => void = () => {}

  override append(records: readonly R[], now: number): number {
    const end = super.append(records, now)
    records.forEach(this.onAppend)
    return end
  }
}

/** A coordinator whose internal topic has one partition, in memory. */
export class MovingCoordinator<R> {
  readonly #clock: SimClock
  readonly #coordinator: Coordinator<R>
  readonly #onAppend: (record: R) => void
  log: MemoryLog<R>
  #epoch = 0

  constructor(clock: SimClock, coordinator: Coordinator<R>, onAppend: (record: R) => void) {
    this.#clock = clock
    this.#coordinator = coordinator
    this.#onAppend = onAppend
    this.log = this.#newLog()
  }

  async start(): Promise<void> {
    await this.#clock.drive(this.#coordinator.onElection(0, this.log, this.#epoch))
  }

  /** The broker stops leading. The next coordinator has only the committed records. */
  async move(): Promise<void> {
    this.log.lose(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    const next = this.#newLog()
    next.onAppend = () => {}
    for await (const { records, timestamp } of this.log.read(0)) {
      next.append(
        records.map(({ record }) => record),
        timestamp,
      )
    }
    next.commitTo(next.endOffset)
    next.onAppend = this.#onAppend
    this.log.end(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    this.#coordinator.onResignation(0)
    this.log = next
    this.#epoch++
    await this.start()
  }

  /** While this is true, no record is committed. */
  set stalled(stalled: boolean) {
    this.log.stalled = stalled
    if (!stalled) this.log.commitTo(this.log.endOffset)
  }

  #newLog(): TracedLog<R> {
    const log = new TracedLog<R>(this.#clock, this.#coordinator.codec)
    log.onAppend = this.#onAppend
    return log
  }
}
