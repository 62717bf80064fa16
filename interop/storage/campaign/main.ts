// `npm run campaign:storage`. README.md describes the options.
import { rmSync } from 'node:fs'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { rootDir } from '../../harness/cache.ts'
import { install } from '../../harness/install.ts'
import { Campaign, type SeedResult } from './campaign.ts'
import { PLANTED_BUGS } from './cluster.ts'
import { HARMLESS_INCIDENTS } from './plan.ts'
import { cannotMountVolumes } from './volume.ts'

function fail(message: string): never {
  console.error(message)
  process.exit(2)
}

function positiveInteger(text: string): number {
  return /^[1-9]\d*$/.test(text) ? Number(text) : fail(`Expected a positive integer, but got "${text}".`)
}

/** Parses a list such as `3,10..20`. */
function parseSeeds(text: string): number[] {
  return text.split(',').flatMap((range) => {
    const [first = 1, last = first] = range.split('..').map(positiveInteger)
    if (last < first) fail(`The range ${range} is empty.`)
    return Array.from({ length: last - first + 1 }, (_, index) => first + index)
  })
}

function printCounts(title: string, names: readonly string[]): void {
  console.log(`${title}:`)
  for (const [name, group] of Map.groupBy(names.toSorted(), String)) {
    console.log(`${String(group.length).padStart(6)} ${name}`)
  }
}

const { values } = parseArgs({
  options: {
    seeds: { type: 'string', default: '1..10' },
    rounds: { type: 'string', default: '5' },
    jobs: { type: 'string', default: '2' },
    minutes: { type: 'string' },
    checkout: { type: 'string', default: rootDir },
    files: { type: 'string' },
    delete: { type: 'boolean' },
    incident: { type: 'string' },
    plant: { type: 'string' },
  },
})
const seeds = new Set(parseSeeds(values.seeds)).values()
const roundsPerSeed = positiveInteger(values.rounds)
const jobs = positiveInteger(values.jobs)
const deadline = values.minutes === undefined ? Infinity : Date.now() + positiveInteger(values.minutes) * 60_000
const plant = PLANTED_BUGS.find((name) => name === values.plant)
if (plant !== values.plant) fail(`--plant must be one of: ${PLANTED_BUGS.join(', ')}.`)
const incident = HARMLESS_INCIDENTS.find((name) => name === values.incident)
if (incident !== values.incident) fail(`--incident must be one of: ${HARMLESS_INCIDENTS.join(', ')}.`)

install(['npm', 'file-systems', 'rsync'])
const reason = cannotMountVolumes()
if (reason !== null) fail(`The campaign cannot run: ${reason}`)
const campaign = await Campaign.create(resolve(values.checkout))
console.log(`Logs are in ${campaign.outputDir}.`)

const results: SeedResult[] = []
async function work(): Promise<void> {
  for (const seed of seeds) {
    const result = await campaign.run(seed, roundsPerSeed, {
      plant,
      files: values.files,
      deletes: values.delete,
      incident,
    })
    results.push(result)
    console.log(result.report)
    if (Date.now() > deadline) return
  }
}
await Promise.all(Array.from({ length: jobs }, work))

const rounds = results.flatMap((result) => result.rounds)
printCounts(
  'Damaged files',
  rounds.flatMap(({ damages }) => damages.map(({ kind }) => kind)),
)
printCounts(
  'Remedies',
  rounds.flatMap(({ remedies }) => remedies),
)
printCounts(
  'Outcomes',
  rounds.map(({ outcome }) => outcome),
)
console.log(`${rounds.reduce((sum, round) => sum + round.acknowledgements, 0)} writes were acknowledged.`)
const slowestMs = Math.max(0, ...rounds.map(({ healingMs }) => healingMs))
console.log(
  `The slowest cluster was healthy and writable ${Math.round(slowestMs / 1000)} s after its last fault or remedy.`,
)
const failed = results.filter(({ hasPassed }) => !hasPassed).length
console.log(`${rounds.filter(({ outcome }) => outcome !== 'failed').length} passed, ${failed} failed`)
if (failed === 0) rmSync(campaign.outputDir, { recursive: true })
process.exitCode = failed === 0 ? 0 : 1
