// The program behind `.ci/run`. Every selected stage runs, even if one before it has failed.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { install } from '../interop/harness/install.ts'
import { NEEDS } from '../interop/harness/needs.ts'
import { changedPaths, git } from './changes.ts'
import { execute, killStages, type Outcome } from './execute.ts'
import { costOf, type Selection, select, selectShard } from './select.ts'
import { type Stage, stages } from './stages.ts'
import { failIfSkipped, lineOf, skippedVerdict } from './verdict.ts'

const USAGE = `.ci/run             the stages that test the changed code, or code that is built on it
.ci/run --all       every stage
.ci/run STAGE...    these stages; a folder of interop/ stands for all its files

--list                   prints the selected stages, and runs nothing
--shard INDEX/COUNT      runs one part of the selected stages, such as 2/4
--no-skips               fails a stage that skips all of its tests, for example because a checkout is missing

CI_BASE                  the commit or branch to compare with (default: origin/main)
SIMULATION_SEEDS         the range for the stage new-seeds (default: 20 seeds from the hash of the commit)
CI_STAGE_LIMIT_SECONDS   replaces the hang guard of each stage`

const LEFT_TO_NIGHTLY = 'left to the nightly run'

const flag = { type: 'boolean', default: false } as const
const { values: options, positionals } = parseArgs({
  options: { all: flag, list: flag, 'no-skips': flag, shard: { type: 'string' }, help: flag },
  allowPositionals: true,
})

function selectForChange(): Selection {
  const base = process.env['CI_BASE'] ?? 'origin/main'
  const paths = changedPaths('.', base)
  if (paths === null) {
    console.log(`A comparison with ${base} does not show the change, so the required stages of every area run.`)
  } else {
    console.log(`Paths changed since ${base}: ${paths.length}`)
  }
  return select(stages, paths)
}

function selectStages(): Selection {
  if (options.all) return { selected: stages, nightly: [] }
  if (positionals.length === 0) return selectForChange()
  const named = positionals.flatMap((wanted) => {
    const found = stages.filter(({ name }) => name === wanted || name.startsWith(`${wanted}/`))
    if (found.length === 0) throw new Error(`there is no stage ${wanted}: see \`.ci/run --all --list\``)
    return found
  })
  return { selected: [...new Set(named)], nightly: [] }
}

/** Installs before the lanes begin, because two stages must not install the same program at the same time. */
function installFor(selected: readonly Stage[]): void {
  for (const need of new Set(
    selected.flatMap(({ name, testFile = name }) =>
      name === 'workflows' ? (['actionlint'] as const) : (NEEDS[testFile] ?? []),
    ),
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

async function runAll(selected: readonly Stage[], logs: string): Promise<Map<string, Outcome>> {
  const outcomes = new Map<string, Outcome>()
  const lane = async (queue: Stage[]): Promise<void> => {
    for (let stage = queue.shift(); stage !== undefined; stage = queue.shift()) {
      console.log(`start   ${stage.name}`)
      let outcome = await execute(stage, logs)
      if (outcome.mayRetry) {
        console.log(`${rowOf(stage.name, outcome)}\nretry   ${stage.name}: an outside program did not start`)
        outcome = await execute(stage, logs)
      }
      if (options['no-skips']) outcome = { ...outcome, ...failIfSkipped(outcome) }
      if (outcome.state === 'failed') console.log(`\n=== ${stage.name}\n${outcome.output.slice(-20_000)}`)
      console.log(rowOf(stage.name, outcome))
      outcomes.set(stage.name, outcome)
    }
  }
  await lane(selected.filter(({ isAlone }) => isAlone === true))
  // Most stages wait for servers much of the time, so two run side by side. The longest begin first.
  const queue = selected.filter(({ isAlone }) => isAlone !== true).sort((a, b) => b.cost - a.cost)
  await Promise.all([lane(queue), lane(queue)])
  return outcomes
}

async function main(): Promise<void> {
  const { selected: allShards, nightly } = selectStages()
  const selected = options.shard === undefined ? allShards : selectShard(allShards, options.shard)
  for (const { name, cost } of selected) console.log(`${name.padEnd(30)} about ${cost} s`)
  console.log(`${selected.length} of ${stages.length} stages, about ${Math.ceil(costOf(selected) / 2 / 60)} min`)
  if (nightly.length > 0) console.log(`Stages ${LEFT_TO_NIGHTLY}: ${nightly.map(({ name }) => name).join(' ')}`)
  if (options.list) return
  const seed = 1_000_000 + Number.parseInt(git('.', 'rev-parse', 'HEAD')?.slice(0, 7) ?? '0', 16)
  process.env['SIMULATION_SEEDS'] ??= `${seed}..${seed + 19}`
  installFor(selected)
  process.on('exit', killStages)
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1))
  const logs = mkdtempSync(join(tmpdir(), 'ottla-ci-'))
  console.log(`The output of each stage is in ${logs}.`)
  const skipped: Outcome = { ...skippedVerdict([LEFT_TO_NIGHTLY]), seconds: 0, output: '' }
  const outcomes = [...nightly.map(({ name }) => [name, skipped] as const), ...(await runAll(selected, logs))]
  const failed = outcomes.filter(([, { state }]) => state === 'failed')
  // The end of a long output is easy to find, so the failures come last.
  const rows = [...outcomes.filter((one) => !failed.includes(one)), ...failed].map(([name, outcome]) =>
    rowOf(name, outcome),
  )
  console.log(`\n${rows.join('\n')}`)
  console.log(lineOf(outcomes.map(([, outcome]) => outcome)))
  if (failed.length === 0) rmSync(logs, { recursive: true })
  process.exitCode = failed.length === 0 ? 0 : 1
}

if (options.help) console.log(USAGE)
else await main()
