// The program behind `.ci/run`. Every chosen stage runs, even if one before it has failed.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { install } from '../interop/harness/install.ts'
import { NEEDS } from '../interop/harness/needs.ts'
import { execute, killStages, type Outcome } from './execute.ts'
import { type Change, numberOf, type Selection, select } from './select.ts'
import { BUDGET, type Stage, stages } from './stages.ts'
import { lineOf } from './verdict.ts'

const USAGE = `.ci/run             a fixed core, and the stages that the latest commits touch, as far as the budget allows
.ci/run --all       every stage
.ci/run STAGE...    these stages; a folder of interop/ stands for all its files
.ci/run --list      prints the chosen stages, and runs nothing

CI_BASE                  the commits after this one are the latest (default: the last 20)
SIMULATION_SEEDS         the range for the stage new-seeds (default: 20 seeds from the hash of the commit)
CI_STAGE_LIMIT_SECONDS   replaces the hang guard of each stage`

const flag = { type: 'boolean', default: false } as const
const { values: options, positionals } = parseArgs({
  options: { all: flag, list: flag, help: flag },
  allowPositionals: true,
})

function git(...args: string[]): string | null {
  const { status, stdout } = spawnSync('git', args, { encoding: 'utf8', maxBuffer: 256 << 20 })
  return status === 0 ? stdout.trim() : null
}

function latestChange(): Change {
  const base = process.env['CI_BASE'] ?? git('rev-parse', '--verify', '--quiet', 'HEAD~20')
  // A history that is too short cannot tell what has changed.
  const paths = base === null ? null : git('diff', '--name-only', '--no-renames', `${base}...HEAD`)
  return { commit: git('rev-parse', 'HEAD') ?? '', paths: paths?.split('\n') ?? null }
}

function choose(change: Change): Selection {
  if (options.all) return { chosen: stages, overBudget: [] }
  if (positionals.length === 0) return select(stages, change, BUDGET)
  const named = positionals.flatMap((wanted) => {
    const found = stages.filter(({ name }) => name === wanted || name.startsWith(`${wanted}/`))
    if (found.length === 0) throw new Error(`there is no stage ${wanted}: see \`.ci/run --all --list\``)
    return found
  })
  return { chosen: [...new Set(named)], overBudget: [] }
}

/** Installs before the lanes begin, because two stages must not install the same program at the same time. */
function installFor(chosen: readonly Stage[]): void {
  for (const need of new Set(
    chosen.flatMap(({ name }) => (name === 'workflows' ? (['actionlint'] as const) : (NEEDS[name] ?? []))),
  )) {
    try {
      install([need])
    } catch (error) {
      console.log(`${need} is not installed, so its stages may fail: ${(error as Error).message}`)
    }
  }
}

function rowOf(name: string, outcome: Outcome): string {
  const { state, seconds } = outcome
  const notes = outcome.notes
    .slice(0, 8)
    .map((note) => `\n        ${note.slice(0, 400).replaceAll('\n', '\n          ')}`)
  const row = `${(state === 'failed' ? 'FAILED' : state).padEnd(8)}${name.padEnd(30)}${String(seconds).padStart(5)} s   ${lineOf([outcome])}`
  return row + notes.join('')
}

async function runAll(chosen: readonly Stage[], logs: string): Promise<Map<string, Outcome>> {
  const outcomes = new Map<string, Outcome>()
  const lane = async (queue: Stage[]): Promise<void> => {
    for (let stage = queue.shift(); stage !== undefined; stage = queue.shift()) {
      console.log(`start   ${stage.name}`)
      let outcome = await execute(stage, logs)
      if (outcome.mayRetry) {
        console.log(`${rowOf(stage.name, outcome)}\nretry   ${stage.name}: an outside program did not start`)
        outcome = await execute(stage, logs)
      }
      if (outcome.state === 'failed') console.log(`\n=== ${stage.name}\n${outcome.output.slice(-20_000)}`)
      console.log(rowOf(stage.name, outcome))
      outcomes.set(stage.name, outcome)
    }
  }
  await lane(chosen.filter(({ isAlone }) => isAlone === true))
  // Most stages wait for servers much of the time, so two run side by side. The longest begin first.
  const queue = chosen.filter(({ isAlone }) => isAlone !== true).sort((a, b) => b.cost - a.cost)
  await Promise.all([lane(queue), lane(queue)])
  return outcomes
}

async function main(): Promise<void> {
  const change = latestChange()
  const { chosen, overBudget } = choose(change)
  const notRun =
    overBudget.length === 0
      ? ''
      : `touched, but not run, because the budget is used up: ${overBudget.map(({ name }) => name).join(' ')}\n`
  console.log(`${chosen.map(({ name, cost }) => `${name.padEnd(30)} about ${cost} s`).join('\n')}\n${notRun}`)
  if (options.list) return
  const seed = 1_000_000 + (numberOf(change.commit) % 1_000_000_000)
  process.env['SIMULATION_SEEDS'] ??= `${seed}..${seed + 19}`
  process.env['PATH'] = [resolve('node_modules', '.bin'), process.env['PATH']].join(delimiter)
  installFor(chosen)
  process.on('exit', killStages)
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1))
  const logs = mkdtempSync(join(tmpdir(), 'ottla-ci-'))
  console.log(`The output of each stage is in ${logs}.`)
  const outcomes = [...(await runAll(chosen, logs))]
  const failed = outcomes.filter(([, { state }]) => state === 'failed')
  // The end of a long output is easy to find, so the failures come last.
  const rows = [...outcomes.filter((one) => !failed.includes(one)), ...failed].map((one) => rowOf(...one))
  console.log(`\n${notRun}${rows.join('\n')}`)
  console.log(lineOf([...outcomes.map(([, outcome]) => outcome), { passed: 0, failed: 0, skipped: overBudget.length }]))
  if (failed.length === 0) rmSync(logs, { recursive: true })
  process.exitCode = failed.length === 0 ? 0 : 1
}

if (options.help) console.log(USAGE)
else await main()
