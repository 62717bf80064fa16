// Runs one stage as a process group, so that nothing of it stays behind.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, openSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Stage } from './stages.ts'
import { type Report, reportIn, type Verdict, verdictOf } from './verdict.ts'

export interface Outcome extends Verdict {
  readonly seconds: number
  readonly output: string
}

const groups = new Set<number>()

function killGroup(pid: number): void {
  groups.delete(pid)
  try {
    process.kill(-pid, 'SIGKILL')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
  }
}

export function killStages(): void {
  for (const pid of groups) killGroup(pid)
}

/** The output of the stage is also in a file in `logs`. */
export async function execute(stage: Stage, logs: string): Promise<Outcome> {
  const { name, cost, command, testFile = name } = stage
  const base = join(logs, name.replace('/', '-'))
  const reportFile = `${base}.json`
  rmSync(reportFile, { force: true })
  const line = command ?? `node interop/main.ts ${testFile} --reporter=verbose --reporter="$PWD/.ci/reporter.ts"`
  const log = openSync(`${base}.log`, 'w')
  const begin = performance.now()
  const env = { ...process.env, ...stage.env, CI_REPORT: reportFile }
  const child = spawn('bash', ['-c', line], { stdio: ['ignore', log, log], detached: true, env })
  groups.add(child.pid!)
  // A hang guard. A slow machine can take more than four times the cost of a stage.
  const limit = Number(process.env['CI_STAGE_LIMIT_SECONDS'] ?? 300 + 6 * cost)
  let isHanging = false
  const guard = setTimeout(() => {
    isHanging = true
    killGroup(child.pid!)
  }, limit * 1000)
  const [code, signal] = (await once(child, 'exit')) as [number | null, string]
  clearTimeout(guard)
  killGroup(child.pid!)
  closeSync(log)
  const output = readFileSync(`${base}.log`, 'utf8')
  const written = existsSync(reportFile) ? (JSON.parse(readFileSync(reportFile, 'utf8')) as Report) : null
  const status = isHanging ? `a kill after ${limit} s` : (code ?? signal)
  const seconds = Math.round((performance.now() - begin) / 1000)
  return { ...verdictOf(command === undefined ? written : reportIn(output), status), seconds, output }
}
