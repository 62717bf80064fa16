// Runs seeds against one build, and keeps the logs and files of those that fail.
import { once } from 'node:events'
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { rootDir } from '../../harness/cache.ts'
import { startChild } from '../../harness/process.ts'
import { Build } from './build.ts'
import type { Overrides } from './cluster.ts'
import { planOf } from './plan.ts'
import type { RoundResult } from './scenario.ts'

const NAMESPACES = ['--mount', '--pid', '--mount-proc', '--fork', '--kill-child']
/** A hang guard for the campaign itself. */
const ROUND_TIMEOUT_MS = 600_000

export interface SeedJob extends Overrides {
  readonly seed: number
  readonly rounds: number
  readonly outputDir: string
  readonly dir: string
}

export interface SeedResult {
  /** A seed ends with its first failed round. */
  readonly rounds: readonly RoundResult[]
  readonly hasPassed: boolean
  /** One line per round. After a failure, also the path of the logs and the command that repeats the seed. */
  readonly report: string
}

export class Campaign {
  readonly outputDir: string = mkdtempSync(join(tmpdir(), 'ottla-campaign-'))
  readonly #checkout: string

  private constructor(checkout: string) {
    this.#checkout = checkout
  }

  static async create(checkout: string = rootDir): Promise<Campaign> {
    const campaign = new Campaign(checkout)
    await new Build(campaign.outputDir).compile(checkout)
    return campaign
  }

  async run(seed: number, rounds: number, overrides: Overrides = {}): Promise<SeedResult> {
    // One seed may run several times at once, with different overrides.
    const dir = mkdtempSync(join(this.outputDir, `${overrides.plant ?? 'seed'}-${seed}-`))
    const resultsFile = join(dir, 'results.jsonl')
    writeFileSync(resultsFile, '')
    const job: SeedJob = { ...overrides, seed, rounds, outputDir: this.outputDir, dir }
    const child = startChild('unshare', [
      ...NAMESPACES,
      process.execPath,
      join(import.meta.dirname, 'seed-process.ts'),
      JSON.stringify(job),
    ])
    for (const stream of [child.process.stdout, child.process.stderr]) {
      stream.on('data', (chunk: Buffer) => appendFileSync(join(dir, 'campaign.log'), chunk))
    }
    const timer = setTimeout(() => child.process.kill('SIGKILL'), rounds * ROUND_TIMEOUT_MS)
    await once(child.process, 'close')
    clearTimeout(timer)
    const status = await child.exited
    const results = readFileSync(resultsFile, 'utf8')
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line) as RoundResult)
    const hasPassed = status === 0 && results.every(({ outcome }) => outcome !== 'failed')
    const lines = describeRounds(job, results)
    if (status !== 0) lines.push(`  FAILED: the seed's process ended with ${status}: ${child.output().slice(-800)}`)
    if (hasPassed) rmSync(dir, { recursive: true })
    else lines.push(`  logs and files: ${dir}`, `  repeat: ${this.#commandFor(job)}`)
    return { rounds: results, hasPassed, report: lines.join('\n') }
  }

  #commandFor({ seed, rounds, plant, files, deletes, incident }: SeedJob): string {
    const words = ['npm run campaign:storage -- --seeds', seed, '--rounds', rounds]
    if (plant !== undefined) words.push('--plant', plant)
    if (files !== undefined) words.push('--files', `'${files}'`)
    if (deletes === true) words.push('--delete')
    if (incident !== undefined) words.push('--incident', `'${incident}'`)
    if (this.#checkout !== rootDir) words.push('--checkout', this.#checkout)
    return words.join(' ')
  }
}

function describeRounds({ seed, incident }: SeedJob, results: readonly RoundResult[]): string[] {
  const { cluster, rounds } = planOf(seed, results.length, incident)
  const lines = results.map(({ outcome, details, damages, remedies, variant, hasFaultOccurred }, index) => {
    const round = rounds[index]!
    const events = [
      round.fault !== 'none' && `${round.fault}${hasFaultOccurred ? '' : ' (not reached)'}`,
      round.incident !== 'none' && `${round.incident}${hasFaultOccurred ? '' : ' (not reached)'}`,
      variant,
      `${round.stop} of ${round.scope}`,
      round.linksPartition && 'symbolic link',
      ...damages.map((damage) => `${damage.operation} ${damage.path.split('/volumes/')[1]} (${damage.details})`),
      round.crashesInRecovery && 'crash in recovery',
      round.restart !== 'together' && round.scope === 'all' && round.restart,
      ...remedies,
    ]
    const verdict = [outcome === 'failed' ? 'FAILED' : outcome, details].filter(Boolean).join(': ')
    return `  ${seed}.${index + 1} ${events.filter(Boolean).join(', ')} => ${verdict}`
  })
  const { topology, fileSystem, logDirs, flushSetting, usesSasl } = cluster
  return [
    `seed ${seed}: ${topology}, ${usesSasl ? 'SASL, ' : ''}${logDirs} x ${fileSystem}, flush setting: ${flushSetting}`,
    ...lines,
  ]
}
