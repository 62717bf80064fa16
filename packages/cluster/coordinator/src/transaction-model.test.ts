/**
 * Random requests go to the transaction coordinator and to a slow and obvious model. Both must give the same responses
 * and write the same markers. Requests also come from old epochs, partitions refuse markers for a while, the log loses
 * records, and the coordinator moves.
 */
import { sleep } from '@ottla/base'
import { SimRandom } from '@ottla/io-sim'
import { errorInfo } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { TransactionWorld } from './transaction-world.test-support.ts'

const SEEDS = 12
const STEPS = 120
const ID = 'payments'
const PARTITIONS = ['t-0', 't-1', 't-2']
/** Longer than all other steps of a seed together. */
const TIMEOUT_MS = 600_000

/**
 * One transactional id with transaction version 2. A response is the name of an error, or the epoch of the producer.
 */
class Model {
  epoch = 0
  /** While this is true, partitions refuse markers. */
  isBlocked = false
  readonly markers = new Set<string>()
  #open = new Set<string>()
  #undelivered: string[] = []
  /** The decision about the last transaction, until something else begins. */
  #decision: boolean | null = null

  init(): string | number {
    this.abortOpen()
    if (this.#undelivered.length > 0) return 'CONCURRENT_TRANSACTIONS'
    this.#decision = null
    return ++this.epoch
  }

  add(epoch: number, partition: string): string {
    if (epoch !== this.epoch) return 'PRODUCER_FENCED'
    if (this.#undelivered.length > 0) return 'CONCURRENT_TRANSACTIONS'
    this.#decision = null
    this.#open.add(partition)
    return 'NONE'
  }

  end(epoch: number, commits: boolean): string | number {
    const isEnding = this.#undelivered.length > 0
    if (epoch === this.epoch - 1 && this.#decision !== null) {
      if (commits !== this.#decision) return commits ? 'PRODUCER_FENCED' : 'INVALID_TXN_STATE'
      return isEnding ? 'CONCURRENT_TRANSACTIONS' : this.epoch
    }
    if (epoch !== this.epoch) return 'PRODUCER_FENCED'
    if (isEnding) return 'CONCURRENT_TRANSACTIONS'
    if (commits && this.#open.size === 0) return 'INVALID_TXN_STATE'
    this.#decide(commits)
    return this.epoch
  }

  abortOpen(): void {
    if (this.#open.size > 0) this.#decide(false)
  }

  deliver(): void {
    if (!this.isBlocked) {
      for (const marker of this.#undelivered.splice(0)) this.markers.add(marker)
    }
  }

  #decide(commits: boolean): void {
    this.epoch++
    this.#decision = commits
    this.#undelivered = [...this.#open].map((partition) => `${partition} ${this.epoch} ${commits}`)
    this.#open = new Set()
    this.deliver()
  }
}

interface Request {
  readonly real: () => Promise<string | number>
  readonly modelled: () => string | number
}

function randomRequest(random: SimRandom, { coordinator }: TransactionWorld, model: Model): Request {
  const epoch = Math.max(0, model.epoch - random.pick([0, 0, 0, 0, 1, 1, 2]))
  const producer = { producerId: 1, producerEpoch: epoch }
  const shown = ({ errorCode, producerEpoch }: { errorCode: number; producerEpoch: number }): string | number =>
    errorCode === 0 ? producerEpoch : errorInfo(errorCode).name
  const choice = random.below(10)
  if (choice < 1) {
    return { real: () => coordinator.initProducerId(ID, TIMEOUT_MS, null).then(shown), modelled: () => model.init() }
  }
  if (choice < 6) {
    const index = random.below(PARTITIONS.length)
    return {
      real: async () => errorInfo(await coordinator.addPartitions(ID, producer, new Map([['t', [index]]]), 2)).name,
      modelled: () => model.add(epoch, PARTITIONS[index]!),
    }
  }
  const commits = random.chance(0.6)
  return {
    real: () => coordinator.endTransaction(ID, producer, commits, 2).then(shown),
    modelled: () => model.end(epoch, commits),
  }
}

it('the transaction coordinator behaves like its model', async () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new SimRandom(seed)
    const world = await TransactionWorld.start({ abortIntervalMs: TIMEOUT_MS / 2 })
    const { clock, host, refusing } = world
    const [model, markers] = [new Model(), new Set<string>()]
    world.onMarker = ({ producerEpoch, committed }, partition) =>
      markers.add(`${partition} ${producerEpoch} ${committed}`)
    await clock.drive(world.coordinator.initProducerId(ID, TIMEOUT_MS, null))
    for (let step = 0; step < STEPS; step++) {
      const where = `seed ${seed}, step ${step}`
      const { real, modelled } = randomRequest(random, world, model)
      const choice = random.below(100)
      if (choice < 80) {
        expect(await clock.drive(real()), where).toBe(modelled())
      } else if (choice < 88) {
        // The next coordinator does not get the record of this request.
        host.stalled = true
        const lost = real()
        await host.move()
        await clock.drive(lost)
      } else if (choice < 96 || model.isBlocked) {
        model.isBlocked = !model.isBlocked
        for (const partition of PARTITIONS) refusing[model.isBlocked ? 'add' : 'delete'](partition)
        model.deliver()
      } else {
        await clock.drive(sleep(clock, 2 * TIMEOUT_MS), 3 * TIMEOUT_MS)
        model.abortOpen()
      }
      // The coordinator tries refused markers again within a second.
      await clock.drive(sleep(clock, 1_100))
      expect([...markers].sort(), where).toEqual([...model.markers].sort())
    }
    expect(markers.size, `seed ${seed}`).toBeGreaterThan(0)
  }
})
