/** Writes the results of a campaign as a page: docs/simulation.md. */
import { readFileSync } from 'node:fs'
import { RULES } from '@ottla/raft/simulation'
import { CHECKERS } from './checkers/index.ts'
import type { CommandLine } from './command-line.ts'
import { COORDINATION_RULES } from './coordination/coordination-rules.ts'
import { EXCUSES } from './excuses.ts'
import { REPLICA_RULES } from './replication/replica-rules.ts'
import type { SeedOutcome } from './seed-outcome.ts'
import { FAULTS } from './swarm.ts'

export interface PlantedSeed {
  readonly plant: string
  readonly seed: number
  readonly operations: number
  readonly invariant: string
}

/** The recorded seed of each planted bug. */
export function plantedSeeds(): PlantedSeed[] {
  return JSON.parse(readFileSync(new URL('../testdata/planted.json', import.meta.url), 'utf8')) as PlantedSeed[]
}

const NOT_CHECKED: readonly string[] = [
  '## Not checked',
  '',
  '- The freshness of reads from a follower or a deposed leader, and the high watermark in the first Fetch responses of a new leader. Both lag in Kafka too.',
  '- T11 on a replicated partition after its first leader change, because a follower reloads its producer state when it truncates.',
  '- Records that one of several replicas acknowledged with acks=1, because Kafka may lose them.',
  '',
]

export class CampaignStats {
  passed = 0
  failed = 0
  #firstSeed = Infinity
  #lastSeed = -Infinity
  #virtualMs = 0
  #starts = 0
  #traceEvents = 0
  readonly #counts = new Map<string, number>()
  readonly #violationCounts = new Map<string, number>()
  /** The broken invariants of each seed that has ever failed. */
  readonly #failures = new Map<number, string>()
  readonly #passedSeeds = new Set<number>()

  /** Names the seed in the report if it has failed, but counts nothing. */
  noteFailure({ seed, violations }: SeedOutcome): void {
    const invariants = new Set(violations.map(({ invariant }) => invariant))
    if (invariants.size > 0) this.#failures.set(seed, [...invariants].join(', '))
  }

  add(outcome: SeedOutcome): void {
    const { seed, violations, virtualMs, starts, traceEvents, counts } = outcome
    this.noteFailure(outcome)
    if (violations.length === 0) this.#passedSeeds.add(seed)
    if (violations.length === 0) this.passed++
    else this.failed++
    this.#firstSeed = Math.min(this.#firstSeed, seed)
    this.#lastSeed = Math.max(this.#lastSeed, seed)
    this.#virtualMs += virtualMs
    this.#starts += starts
    this.#traceEvents += traceEvents
    for (const [key, count] of counts) add(this.#counts, key, count)
    for (const invariant of new Set(violations.map((violation) => violation.invariant)))
      add(this.#violationCounts, invariant, 1)
  }

  page(command: CommandLine): string {
    return [
      ...this.#summary(command),
      ...this.#failedSeeds(),
      ...this.#operations(),
      ...this.#faults(),
      ...this.#invariants(),
      ...this.#excuses(),
      ...NOT_CHECKED,
      ...plantedBugsSection(),
    ].join('\n')
  }

  #summary({ once, replicated, operations }: CommandLine): string[] {
    const which = replicated ? ' (only those whose partitions have several replicas)' : ''
    const each = `each with at least ${operations} operations, run ${once ? 'once' : 'twice with the same trace'}`
    return [
      '# Simulation',
      '',
      'Written by `node packages/app/simulator/src/main.ts --seeds A..B --report docs/simulation.md`. [packages/app/simulator](../packages/app/simulator/README.md)',
      'explains the terms.',
      '',
      `Seeds ${this.#firstSeed} to ${this.#lastSeed}${which}, ${each}: **${this.passed} passed, ${this.failed} failed**.`,
      '',
      '| figure | all seeds together |',
      '| --- | ---: |',
      `| virtual minutes | ${(this.#virtualMs / 60_000).toFixed(1)} |`,
      `| starts of nodes | ${this.#starts} |`,
      `| records acknowledged | ${this.#count('records')} |`,
      `| batches sent more than once | ${this.#count('repeated')} |`,
      `| disk calls, messages, records and replies compared | ${this.#traceEvents} |`,
      '',
    ]
  }

  #failedSeeds(): string[] {
    const rows = [...this.#failures]
      .sort(([a], [b]) => a - b)
      .map(([seed, broken]) => `| ${seed} | ${broken} | ${this.#passedSeeds.has(seed) ? 'passed' : 'failed'} |`)
    const table = ['| seed | broken invariants | last run |', '| ---: | --- | --- |', ...rows]
    return ['## Seeds that failed', '', ...(rows.length === 0 ? ['None.'] : table), '']
  }

  #excuses(): string[] {
    const rows = Object.entries(EXCUSES).map(
      ([name, text]) => `| ${name} | ${text} | ${this.#count(`excuse ${name}`)} |`,
    )
    const head = ['| excuse | meaning | times |', '| --- | --- | ---: |']
    return [
      '## Excuses',
      '',
      'How many more violations the checkers report without each excuse.',
      '',
      ...head,
      ...rows,
      '',
    ]
  }

  #operations(): string[] {
    const kinds = [...new Set([...this.#counts.keys()].map((key) => key.split(' ')[0]!))]
    const rows = kinds
      .filter((kind) => !['fault', 'excuse', 'records', 'repeated'].includes(kind))
      .sort()
      .map((kind) => {
        const cells = ['ok', 'refused', 'unknown'].map((outcome) => this.#count(`${kind} ${outcome}`))
        return `| ${kind} | ${cells.join(' | ')} |`
      })
    return ['## Operations', '', '| operation | ok | refused | unknown |', '| --- | ---: | ---: | ---: |', ...rows, '']
  }

  #faults(): string[] {
    const rows = FAULTS.map((fault) => `| ${fault} | ${this.#count(`fault ${fault}`)} |`)
    return ['## Faults', '', '| fault | times |', '| --- | ---: |', ...rows, '']
  }

  #invariants(): string[] {
    const names = [
      'the-node-lives',
      'a-majority-serves',
      'same-seed-same-trace',
      ...CHECKERS.map(({ name }) => name),
      ...Object.keys(RULES),
      ...Object.keys(REPLICA_RULES),
      ...Object.keys(COORDINATION_RULES),
    ]
    const rows = [...new Set(names)].map((name) => `| ${name} | ${this.#violationCounts.get(name) ?? 0} |`)
    return ['## Invariants', '', '| invariant | seeds that broke it |', '| --- | ---: |', ...rows, '']
  }

  #count(key: string): number {
    return this.#counts.get(key) ?? 0
  }
}

function plantedBugsSection(): string[] {
  const rows = plantedSeeds().map(({ plant, seed, invariant }) => `| ${plant} | ${invariant} | ${seed} |`)
  return ['## Planted bugs', '', '| bug | found by | seed |', '| --- | --- | ---: |', ...rows, '']
}

function add(counts: Map<string, number>, key: string, count: number): void {
  counts.set(key, (counts.get(key) ?? 0) + count)
}
