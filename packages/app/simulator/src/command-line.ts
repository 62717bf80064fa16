/** Parses the arguments of the command, and builds the command that repeats a run. */
import { parseArgs } from 'node:util'
import { PLANTED_BUGS, type PlantedBug } from './planted.ts'
import { DEFAULT_OPERATIONS, type RunOptions } from './run-seed.ts'
import { SHAPES, type Shape } from './shapes.ts'
import { FAULTS, type Fault, type Swarm } from './swarm.ts'

export const USAGE: string = `usage: main.ts [options]

which seeds
  --seed N            one seed, with what the node says
  --seeds A..B        these, to the end
  (neither)           from 1 on, for two minutes
  --replicated        only those of them whose partitions have several replicas, about every third
  --minutes M         no seed is begun after so long
  --jobs N            so many processes, each with a seed of its own

what a seed does
  --ops N             operations of all clients together, ${DEFAULT_OPERATIONS} unless told
  --cluster SHAPE     combined nodes, or controllers+brokers, as drawn unless told: ${Object.keys(SHAPES).join(' ')}
  --clients N         clients, as drawn unless told
  --faults A,B        faults that may be, as drawn unless told: ${FAULTS.join(' ')}
  --plant NAME        a world that is broken on purpose: ${Object.keys(PLANTED_BUGS).join(' ')}
  --balancer          four brokers balance themselves during the faults
  --tiered            the topics are in an object store that is slow and fails
  --once              each seed once, and not twice for its trace
  --no-shrink         no search for a smaller run of a seed that failed

what is written
  --journal FILE      a line for each seed; the next run with this file skips the seeds that passed

A long campaign on all processors, from a seed that nobody has tried:
  node packages/app/simulator/src/main.ts --seeds 100000..999999 --minutes 480 --jobs 8 --journal campaign.jsonl`

/** The options of a run besides its seed. */
export interface RunChoice {
  readonly operations: number
  readonly cluster: Shape | null
  readonly clients: number | null
  readonly faults: readonly Fault[] | null
  /** A name in PLANTS. */
  readonly plant: string | null
  readonly tiered?: boolean
  readonly balancer?: boolean
}

export interface CommandLine extends RunChoice {
  readonly first: number
  readonly last: number
  /** True if only one seed is run. Then the node's log is printed. */
  readonly isSingleSeed: boolean
  readonly replicated: boolean
  readonly minutes: number
  readonly jobs: number
  readonly once: boolean
  readonly shrink: boolean
  readonly journal: string | null
  readonly help: boolean
}

export class UsageError extends Error {
  override name = 'UsageError'
}

const DEFAULT_MINUTES = 2

/** Throws UsageError. */
export function parseCommandLine(args: readonly string[]): CommandLine {
  const values = parseOptionValues(args)
  const [first, last] = seedRange(values.seed, values.seeds)
  const faults = values.faults?.split(',').filter((name) => name !== '') ?? null
  const unknown = faults?.find((name) => !FAULTS.includes(name as Fault))
  if (unknown !== undefined) throw new UsageError(`unknown fault "${unknown}"`)
  if (values.plant !== undefined && PLANTED_BUGS[values.plant] === undefined) {
    throw new UsageError(`unknown bug "${values.plant}" for --plant`)
  }
  if (values.cluster !== undefined && !(values.cluster in SHAPES)) {
    throw new UsageError(`unknown cluster layout "${values.cluster}"`)
  }
  return {
    first,
    last,
    isSingleSeed: values.seed !== undefined,
    replicated: values.replicated ?? false,
    // A range of seeds has no time limit.
    minutes: parseNumber('minutes', values.minutes, last === Infinity ? DEFAULT_MINUTES : Infinity),
    jobs: Math.max(1, parseNumber('jobs', values.jobs, 1)),
    operations: parseNumber('ops', values.ops, DEFAULT_OPERATIONS),
    cluster: (values.cluster as Shape | undefined) ?? null,
    clients: values.clients === undefined ? null : parseNumber('clients', values.clients, 1),
    faults: faults as Fault[] | null,
    plant: values.plant ?? null,
    balancer: values.balancer ?? false,
    tiered: values.tiered ?? false,
    once: values.once ?? false,
    shrink: values['no-shrink'] !== true,
    journal: values.journal ?? null,
    help: values.help ?? false,
  }
}

/** The run options for these choices. */
export function runOptionsOf(seed: number, choice: RunChoice): RunOptions {
  const { operations, cluster, clients, faults, plant, tiered = false, balancer = false } = choice
  const swarm: Partial<Swarm> = {
    ...(cluster === null ? {} : { shape: cluster }),
    ...(clients === null ? {} : { clients }),
    ...(faults === null ? {} : { faults: new Set(faults) }),
  }
  return { seed, operations, swarm, tiered, balancer, plant: requirePlantedBug(plant) }
}

export function reproduceCommand(
  seed: number,
  { operations, cluster, clients, faults, plant, tiered, balancer }: RunChoice,
): string {
  const parts = ['node packages/app/simulator/src/main.ts', `--seed ${seed}`, `--ops ${operations}`]
  if (cluster !== null) parts.push(`--cluster ${cluster}`)
  if (clients !== null) parts.push(`--clients ${clients}`)
  if (faults !== null) parts.push(`--faults ${faults.join(',') || ','}`)
  if (plant !== null) parts.push(`--plant ${plant}`)
  if (balancer === true) parts.push('--balancer')
  if (tiered === true) parts.push('--tiered')
  return parts.join(' ')
}

function requirePlantedBug(name: string | null): PlantedBug {
  return name === null ? {} : PLANTED_BUGS[name]!
}

interface Values {
  readonly seed?: string
  readonly seeds?: string
  readonly replicated?: boolean
  readonly minutes?: string
  readonly jobs?: string
  readonly ops?: string
  readonly cluster?: string
  readonly clients?: string
  readonly faults?: string
  readonly plant?: string
  readonly tiered?: boolean
  readonly balancer?: boolean
  readonly once?: boolean
  readonly 'no-shrink'?: boolean
  readonly journal?: string
  readonly help?: boolean
}

function parseOptionValues(args: readonly string[]): Values {
  try {
    return parseArgs({
      args: [...args],
      options: {
        seed: { type: 'string' },
        seeds: { type: 'string' },
        replicated: { type: 'boolean' },
        minutes: { type: 'string' },
        jobs: { type: 'string' },
        ops: { type: 'string' },
        cluster: { type: 'string' },
        clients: { type: 'string' },
        faults: { type: 'string' },
        plant: { type: 'string' },
        balancer: { type: 'boolean' },
        tiered: { type: 'boolean' },
        once: { type: 'boolean' },
        'no-shrink': { type: 'boolean' },
        journal: { type: 'string' },
        help: { type: 'boolean' },
      },
    }).values
  } catch (error) {
    throw new UsageError((error as Error).message)
  }
}

function seedRange(seed: string | undefined, seeds: string | undefined): readonly [number, number] {
  if (seed !== undefined) {
    const only = parseNumber('seed', seed, 1)
    return [only, only]
  }
  if (seeds === undefined) return [1, Infinity]
  const [first, last] = seeds.split('..')
  return [parseNumber('seeds', first, 1), parseNumber('seeds', last, 1)]
}

function parseNumber(name: string, text: string | undefined, fallback: number): number {
  const value = text === undefined ? fallback : Number(text)
  if (text !== undefined && !(Number.isFinite(value) && value >= 0)) {
    throw new UsageError(`--${name} must be a non-negative number, not "${text}"`)
  }
  return value
}
