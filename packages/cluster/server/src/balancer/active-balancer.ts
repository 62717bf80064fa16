import { type Logger, TimeSlicer } from '@ottla/base'
import type { Broker } from '@ottla/broker'
import {
  directoryName,
  diskUsage,
  LagTrend,
  nameOf,
  type PlacedPartition,
  type Plan,
  type PlanGoals,
  planInSteps,
} from '@ottla/client/moves'
import { isCordoned } from '@ottla/controller'
import type { BalancerSettings } from '@ottla/metadata'
import { BALANCER_THROTTLE_CONFIG, type BalancerStatus, type ControllerReport } from '@ottla/protocol'
import type { BrokerOutages } from './broker-outages.ts'
import { reassign } from './controller-link.ts'
import { LoadMonitor, type Observation } from './load-monitor.ts'
import { MoveExecutor, STALL_CHECKS } from './move-executor.ts'

/** An imbalance must show in this many consecutive checks. That also lets disks free the space of earlier moves. */
const CONFIRMING_CHECKS = 3

type Activity = Pick<BalancerStatus, 'state' | 'detail'>

/** A log directory above the disk usage limit. */
interface FullDirectory {
  readonly brokerId: number
  readonly name: string
  readonly replicaBytes: ReadonlyMap<string, number>
}

const MEASURING: Activity = { state: 'waiting', detail: 'measuring the load' }
const STALLED: Activity = { state: 'blocked', detail: 'the moves in progress have stalled' }

/** Decides what to move and when, for as long as this broker runs the balancer. */
export class ActiveBalancer {
  readonly #broker: Broker
  readonly #logger: Logger
  readonly #outages: BrokerOutages
  readonly #monitor: LoadMonitor
  readonly #executor: MoveExecutor
  #activity = MEASURING
  #problems: readonly string[] = []
  #planProblems: readonly string[] = []
  #controller: ControllerReport | null = null
  /** The brokers and settings for which the current plan was made. */
  #assumptions = ''
  #fullDirectories: readonly FullDirectory[] = []
  #lastCheckMs = -Infinity
  #lastOperatorRequestMs = -Infinity
  #operatorProgress: { readonly moves: string; readonly trend: LagTrend } | null = null
  #imbalancedChecks = 0

  constructor(broker: Broker, logger: Logger, outages: BrokerOutages) {
    this.#broker = broker
    this.#logger = logger
    this.#outages = outages
    this.#monitor = new LoadMonitor(broker, outages)
    this.#executor = new MoveExecutor(broker, logger)
  }

  status(): Omit<BalancerStatus, 'mode' | 'brokerId'> {
    const isStalled = this.#executor.stalled.length > 0 && !this.#executor.hasActiveMoves
    return { ...(isStalled ? STALLED : this.#activity), problems: this.#problems, ...this.#executor.progress() }
  }

  /** Calls must not overlap. */
  async step(signal: AbortSignal): Promise<void> {
    const { clock } = this.#broker
    await this.#executor.follow()
    this.#reviewAssumptions()
    const isCheckDue = clock.monotonic() - this.#lastCheckMs >= this.#settings.intervalMs
    const hasWork = this.#settings.mode === 'on' && this.#executor.hasPlan
    if (!isCheckDue && !hasWork) return
    await this.#consultController()
    if (hasWork) await this.#executor.startMoves(signal)
    if (!isCheckDue) return
    // A new plan starts with the next step, which first reviews what has changed during the planning.
    await this.#check(signal)
    this.#lastCheckMs = clock.monotonic()
  }

  get #settings(): BalancerSettings {
    return this.#broker.metadata.balancerConfig.settings
  }

  #reviewAssumptions(): void {
    const brokers = Array.from(this.#broker.metadata.newest.cluster.brokers.values(), (broker) => [
      broker.id,
      broker.epoch,
      broker.fenced,
      broker.directories,
      isCordoned(broker),
    ])
    const { mode, maxDiskPercent, excludedTopics } = this.#settings
    const outages = [this.#outages.dead(), this.#outages.withDeadDirectory()]
    const assumptions = JSON.stringify([brokers, outages, mode, maxDiskPercent, excludedTopics])
    if (assumptions === this.#assumptions) return
    this.#assumptions = assumptions
    this.#startOver('the brokers or the settings have changed')
    this.#lastCheckMs = -Infinity
  }

  async #consultController(): Promise<void> {
    const previous = this.#controller
    const { report } = await reassign(this.#broker, [])
    this.#controller = report
    if (report === null) {
      this.#startOver('the active controller is not Ottla')
    } else if (previous !== null && previous.operatorRequests !== report.operatorRequests) {
      this.#lastOperatorRequestMs = this.#broker.clock.monotonic()
      this.#startOver('an operator has reassigned partitions, or the controller has changed')
    }
  }

  #startOver(cause: string): void {
    if (this.#executor.hasPlan) this.#logger.log('info', 'discarded the rest of the plan', { cause })
    this.#executor.discardPlan()
    this.#imbalancedChecks = 0
    if (this.#activity.state === 'balanced') this.#activity = MEASURING
  }

  async #check(signal: AbortSignal): Promise<void> {
    if (this.#controller === null) {
      this.#report({ state: 'blocked', detail: 'the active controller is not Ottla' }, [])
      return
    }
    if (this.#settings.mode === 'off') {
      await this.#executor.abandon(() => true, 'the balancer was turned off')
      return
    }
    const observation = await this.#monitor.observe(signal)
    const { brokers } = observation.layout
    this.#outages.trackUnregistered(observation.occupied)
    this.#executor.measure(observation.reports)
    this.#measureOperatorMoves(observation)
    const lost = [...this.#outages.dead(), ...brokers.filter((broker) => broker.isCordoned).map(({ id }) => id)]
    await this.#executor.abandon((id) => lost.includes(id), 'the destination is dead or cordoned')
    const hasFailedDirectory = (id: number): boolean => observation.reports.get(id)?.hasFailedDirectory === true
    await this.#executor.abandon(hasFailedDirectory, 'the destination has a failed log directory')
    const full = fullDirectoriesOf(observation, this.#settings.maxDiskPercent)
    const hasFilled = full.some(({ name }) => !this.#fullDirectories.some((known) => known.name === name))
    if (hasFilled && this.#executor.hasPlan) this.#startOver('a disk has exceeded the limit')
    this.#fullDirectories = full
    // A preview is renewed with every check.
    if (this.#settings.mode === 'paused') this.#executor.discardPlan()
    const activity = this.#executor.hasPlan ? this.#activity : await this.#decide(observation, signal)
    this.#report(activity, [...observation.problems, ...this.#planProblems, ...this.#describeStalls()])
  }

  /** They are measured together, because under a shared throttle some make no progress until others are complete. */
  #measureOperatorMoves({ operatorMoves, operatorLagBytes }: Observation): void {
    if (operatorMoves.length === 0) {
      this.#operatorProgress = null
      return
    }
    const moves = summarize(operatorMoves)
    if (this.#operatorProgress?.moves !== moves) {
      this.#operatorProgress = { moves, trend: new LagTrend(STALL_CHECKS * this.#settings.intervalMs) }
    }
    this.#operatorProgress.trend.record(this.#broker.clock.monotonic(), operatorLagBytes)
  }

  get #isOperatorStalled(): boolean {
    return this.#operatorProgress?.trend.remainingMs === Infinity
  }

  async #decide(observation: Observation, signal: AbortSignal): Promise<Activity> {
    const imbalancedChecks = this.#imbalancedChecks + 1
    this.#imbalancedChecks = 0
    this.#planProblems = []
    const foreign = [...observation.reports].find(([, { reportsTraffic }]) => !reportsTraffic)
    if (foreign !== undefined) return { state: 'blocked', detail: `broker ${foreign[0]} is not Ottla` }
    // A tool that works in batches has no reassignment in progress between two of them.
    const isOperatorActive = this.#broker.clock.monotonic() - this.#lastOperatorRequestMs < this.#settings.intervalMs
    const drain = this.#outages.dead().filter((id) => observation.occupied.has(id))
    if (drain.length > 0 || observation.hasLostReplicas) {
      const repair = await this.#plan(observation, { drain }, signal)
      const casualty = drain.length > 0 ? `dead broker ${drain.join(', ')}` : 'a failed log directory'
      const purpose = `replacing the replicas of ${casualty}`
      if (repair.moves.length > 0 && !isOperatorActive) return await this.#adopt(repair, observation, purpose)
      this.#planProblems = [...this.#planProblems, ...describeDeferredRepairs(observation, drain)]
    }
    if (this.#executor.hasActiveMoves) return { state: 'moving', detail: 'finishing the moves in progress' }
    if (this.#isOperatorStalled) {
      return { ...this.#waitBecause("an operator's reassignment has stalled"), state: 'blocked' }
    }
    if (isOperatorActive || observation.operatorMoves.length > 0) {
      return this.#waitBecause('an operator is reassigning partitions')
    }
    const absent = this.#outages.down().find((id) => observation.occupied.has(id) && !drain.includes(id))
    if (absent !== undefined) return this.#waitBecause(`broker ${absent} is down, and may still return`)

    const coarse = await this.#plan(observation, { drain, balance: 'coarse' }, signal)
    if (coarse.moves.length === 0) return this.#restingActivity(observation, coarse)
    if (imbalancedChecks < CONFIRMING_CHECKS && this.#settings.mode === 'on') {
      this.#imbalancedChecks = imbalancedChecks
      // A passing imbalance must not reset the alert for a problem that remains.
      const resting = this.#restingActivity(observation, coarse)
      if (resting.state === 'blocked' && this.#activity.state === 'blocked') return resting
      return { state: 'waiting', detail: 'checking whether an imbalance persists' }
    }
    const plan = await this.#plan(observation, { drain, balance: 'fine' }, signal)
    return await this.#adopt(plan, observation, purposeOf(plan, this.#fullDirectories))
  }

  /** A wait counts as blocked while replicas stay dead or a disk stays full, so that the alert is not reset. */
  #waitBecause(detail: string): Activity {
    const full = this.#fullDirectories.map(({ name }) => `${name} is more than ${this.#settings.maxDiskPercent}% full`)
    this.#planProblems = [...this.#planProblems, ...full]
    return { state: this.#planProblems.length > 0 ? 'blocked' : 'waiting', detail }
  }

  #restingActivity(observation: Observation, { problems }: Plan): Activity {
    if (this.#executor.stalled.length > 0) return STALLED
    const needsOperator = problems.some(({ kind }) => kind !== 'unmovable')
    if (needsOperator || observation.problems.length > 0) {
      return { state: 'blocked', detail: 'no move can solve the remaining problems' }
    }
    if (problems.length > 0) return { state: 'waiting', detail: 'some partitions cannot move at present' }
    return { state: 'balanced', detail: 'no move is worthwhile' }
  }

  async #plan({ layout }: Observation, goals: PlanGoals, signal: AbortSignal): Promise<Plan> {
    const limits = {
      maxDiskUsage: this.#settings.maxDiskPercent / 100,
      maxBrokerReplicas: this.#controller!.maxBrokerReplicas,
    }
    const { moves, problems } = await TimeSlicer.of(this.#broker.clock).runSteps(
      planInSteps(layout, { ...goals, ...limits }),
      signal,
    )
    this.#planProblems = problems.map(({ message }) => message)
    return { moves: moves.filter(({ movingTo }) => movingTo === undefined), problems }
  }

  async #adopt({ moves }: Plan, { image }: Observation, purpose: string): Promise<Activity> {
    await this.#executor.setPlan(moves, image)
    if (this.#settings.mode !== 'on') return { state: 'paused', detail: `would be ${purpose}` }
    const reasons = Array.from(
      Map.groupBy(moves, ({ reason }) => reason),
      ([reason, list]) => `${reason}:${list.length}`,
    )
    this.#logger.log('info', 'planned moves', {
      purpose,
      partitions: moves.length,
      reasons: reasons.join(),
      bytes: this.#executor.progress().remainingBytes,
    })
    return { state: 'moving', detail: purpose }
  }

  #describeStalls(): string[] {
    const { stalled } = this.#executor
    const problems: string[] = []
    if (stalled.length > 0) {
      const full = this.#fullDirectories.find(({ brokerId, replicaBytes }) =>
        stalled.some((move) => !move.replicas.includes(brokerId) && replicaBytes.has(nameOf(move))),
      )
      const suspect = full === undefined ? 'their brokers' : `the free space in ${full.name}`
      problems.push(
        `the new replicas of ${summarize(stalled)} are not catching up. Check ${suspect}, or raise ${BALANCER_THROTTLE_CONFIG}`,
      )
    }
    if (this.#isOperatorStalled) {
      problems.push(
        `an operator's reassignment of ${this.#operatorProgress!.moves} is not catching up. Check its brokers and its throttle, or cancel it`,
      )
    }
    return problems
  }

  /** Logs only what has changed since the last check. */
  #report(activity: Activity, problems: readonly string[]): void {
    if (activity.detail !== this.#activity.detail) this.#logger.log('info', 'balancer state changed', { ...activity })
    for (const problem of problems) {
      if (!this.#problems.includes(problem)) this.#logger.log('warn', 'cannot fully balance the cluster', { problem })
    }
    this.#activity = activity
    this.#problems = problems
  }
}

function fullDirectoriesOf({ reports }: Observation, maxPercent: number): FullDirectory[] {
  return [...reports]
    .sort(([a], [b]) => a - b)
    .flatMap(([brokerId, { directories }]) =>
      directories
        .filter((directory) => diskUsage(directory) > maxPercent / 100)
        .map((directory) => ({
          brokerId,
          name: directoryName(brokerId, directory),
          replicaBytes: directory.replicaBytes,
        })),
    )
}

/** The balancer never changes an operator's reassignment, not even to replace a dead replica. */
function describeDeferredRepairs({ operatorMoves }: Observation, dead: readonly number[]): string[] {
  const deferred = operatorMoves.filter(({ movingTo = [], lostReplicas = [] }) =>
    movingTo.some((id) => dead.includes(id) || lostReplicas.includes(id)),
  )
  if (deferred.length === 0) return []
  return [
    `an operator's reassignment of ${summarize(deferred)} keeps a dead replica, which cannot be replaced until it ends. Raise its throttle, or cancel it`,
  ]
}

function summarize(partitions: readonly PlacedPartition[]): string {
  const first = nameOf(partitions[0]!)
  return partitions.length === 1 ? first : `${first} and ${partitions.length - 1} more`
}

/** The most urgent move comes first. */
function purposeOf({ moves: [first] }: Plan, full: readonly FullDirectory[]): string {
  if (first?.reason === 'disk') return `relieving ${full.map(({ name }) => name).join(', ') || 'a filling disk'}`
  return first?.reason === 'rack' ? 'separating replicas that share a rack or machine' : 'evening out the load'
}
