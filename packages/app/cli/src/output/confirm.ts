/** Asks the user before a command deletes or changes something important. */
import { createInterface } from 'node:readline/promises'
import { isDeepStrictEqual } from 'node:util'
import { escapeControls } from '@ottla/base/escape'
import { CliError } from '@ottla/host/process'
import type { DeletionPlan } from '@ottla/platform'
import { printNote } from './print.ts'

/** Throws CliError unless the user agrees. Scripts cannot answer the question, so they must pass `--yes`. */
export async function confirm(what: string, yes: boolean | undefined): Promise<void> {
  if (yes === true) return
  if (!process.stdin.isTTY || !process.stderr.isTTY) {
    throw new CliError(`${what}: add --yes to confirm`, { exitCode: 2 })
  }
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  try {
    const response = await terminal.question(`${what}. Continue? [y/N] `)
    if (!/^y(es)?$/i.test(response.trim())) throw new CliError('canceled: nothing was changed')
  } finally {
    terminal.close()
  }
}

/** Asks about deleting `names`. Throws CliError if a plan has changed while the user was deciding. */
export async function confirmPlans(
  names: readonly string[],
  planOf: (name: string) => Promise<DeletionPlan>,
  yes: boolean | undefined,
  ask: (what: string, yes: false) => Promise<unknown> = confirm,
): Promise<void> {
  if (yes === true) return
  const plans = await Promise.all(names.map(planOf))
  const lines = plans.map(({ effects, warnings }, index) => {
    const line = escapeControls(`${names[index]!}: ${[...effects, ...warnings].join(' ')}`)
    if (effects.length === 0) throw new CliError(line, { exitCode: 5 })
    return line
  })
  await ask(lines.join('\n').replace(/\.$/, ''), false)
  const current = await Promise.all(names.map(planOf))
  const changed = names.find((_, index) => !isDeepStrictEqual(current[index]!.basis, plans[index]!.basis))
  if (changed !== undefined) throw new CliError(`${changed} has changed since the question, so nothing was deleted`)
}

/** For commands that delete without prompting, so that scripts can pass `--yes` to every delete command. */
export const YES_IS_ACCEPTED = ['-y, --yes', 'ignored; this command never asks for confirmation'] as const

export interface ConfirmOptions {
  readonly dryRun?: boolean
  readonly yes?: boolean
}

/** Like `confirm`, for commands with `--dry-run`. Resolves to false in a dry run. */
export async function confirmChange(what: string, { dryRun, yes }: ConfirmOptions): Promise<boolean> {
  if (dryRun === true) printNote('Nothing was changed.')
  else await confirm(what, yes)
  return dryRun !== true
}
