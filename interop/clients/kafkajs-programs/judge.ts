// Runs a program on both libraries, and compares the traces.
import { createHash } from 'node:crypto'
import replacement from '@ottla/client/kafkajs'
import type { RunningKafka } from '@ottla/testing'
import * as fc from 'fast-check'
import { type Library, original } from '../kafkajs-behavior/scenario.ts'
import { type AdminProgram, adminPrograms, runAdmin } from './admin-programs.ts'
import { type ConsumerProgram, consumerPrograms } from './consumer-programs.ts'
import { ConsumerRun } from './consumer-run.ts'
import { Environment, startBroker, weighted } from './environment.ts'
import { loadCorrected } from './known-bugs.ts'
import { type ProducerProgram, producerPrograms, runProducer } from './producer-programs.ts'
import { type RecoveryProgram, recoveryPrograms, runRecovery } from './recovery-programs.ts'

type Program = AdminProgram | ConsumerProgram | ProducerProgram | RecoveryProgram

const programs = weighted<Program>(
  [3, consumerPrograms],
  [1, producerPrograms],
  [1, adminPrograms],
  [1, recoveryPrograms],
)
const corrected = loadCorrected()
const HANG_GUARD_MS = 90_000
const SHRINK_TIME_MS = 120_000
const CONCURRENCY = 24
/** Topics accumulate, and make each request for all metadata slower. */
const PROGRAMS_PER_BROKER = 100

export interface Report {
  /** The number of programs that behave as on KafkaJS 2.2.4. */
  identical: number
  /** The number that do so only after its known bugs are corrected. */
  knownBugs: number
  readonly differences: { readonly seed: number; readonly description: string }[]
}

/** Judges one program for each seed. A control run compares the corrected KafkaJS with itself. */
export async function judge(firstSeed: number, count: number, isControl = false): Promise<Report> {
  const report: Report = { identical: 0, knownBugs: 0, differences: [] }
  const seeds = Array.from({ length: count }, (_, index) => firstSeed + index)
  while (seeds.length > 0) {
    await using server = await startBroker()
    const queue = seeds.splice(0, PROGRAMS_PER_BROKER).values()
    const work = async (): Promise<void> => {
      for (const seed of queue) {
        const [program] = await fc.sample<Program>(programs, parametersOf(seed))
        const verdict = await compare(server, program!, isControl ? corrected : replacement)
        if (typeof verdict === 'string') report[verdict]++
        else report.differences.push({ seed, ...verdict })
      }
    }
    await Promise.all(Array.from({ length: CONCURRENCY }, work))
  }
  return report
}

/** Rejects with the smallest variant of this seed's program that still differs. */
export async function shrink(seed: number): Promise<void> {
  await using server = await startBroker()
  const property = fc.property(programs, async (program) => {
    const verdict = await compare(server, program, replacement)
    if (typeof verdict !== 'string') throw new Error(verdict.description)
  })
  await fc.assert(property, parametersOf(seed, fc.interruptAfterTimeLimit(SHRINK_TIME_MS)))
}

/** The default generator gives similar first values for consecutive seeds. */
function parametersOf(seed: number, ...plugins: fc.UniversalPlugin[]) {
  return {
    seed: createHash('sha256').update(String(seed)).digest().readInt32BE(),
    numRuns: 1,
    plugins: [fc.unbiased(), ...plugins],
  }
}

async function compare(
  server: RunningKafka,
  program: Program,
  subject: Library,
): Promise<'identical' | 'knownBugs' | { description: string }> {
  const [actual, unmodified] = await Promise.all([
    traceOf(server, subject, program),
    traceOf(server, original, program),
  ])
  if (firstDifference(unmodified, actual) < 0) return 'identical'
  const expected = await traceOf(server, corrected, program)
  const index = firstDifference(expected, actual)
  if (index < 0) return 'knownBugs'
  const lines = [
    JSON.stringify(program),
    ...expected.slice(0, index),
    ...[index, index + 1, index + 2].flatMap((line) => [`- KafkaJS ${expected[line]}`, `+ subject ${actual[line]}`]),
  ]
  return { description: lines.join('\n') }
}

/** A program that did not complete never counts as equal. */
function firstDifference(expected: readonly string[], actual: readonly string[]): number {
  return expected.findIndex((line, index) => line !== actual[index] || line.startsWith('incomplete'))
}

async function traceOf(server: RunningKafka, library: Library, program: Program): Promise<string[]> {
  await using environment = new Environment(server, library)
  const hung = Promise.withResolvers<never>()
  const timer = setTimeout(() => hung.reject(new Error('the program hangs')), HANG_GUARD_MS)
  try {
    await Promise.race([execute(environment, environment.resolve(program)), hung.promise])
    return [...environment.trace, 'complete']
  } catch (error) {
    return [...environment.trace, `incomplete: ${String(error)}`]
  } finally {
    clearTimeout(timer)
  }
}

function execute(environment: Environment, program: Program): Promise<void> {
  if (program.kind === 'admin') return runAdmin(environment, program)
  if (program.kind === 'producer') return runProducer(environment, program)
  if (program.kind === 'recovery') return runRecovery(environment, program)
  return new ConsumerRun(environment, program).execute()
}
