/** Shows what a change does to Streams applications and SQL queries, and refuses one that makes a result wrong. */
import { escapeControls } from '@ottla/base/escape'
import { CliError } from '@ottla/host/process'
import type { Impact } from '@ottla/platform'
import { print, printNote } from './print.ts'

export const ALLOW_INEXACT = [
  '--allow-inexact',
  'continue even if the results of an application may become wrong',
] as const

export interface ImpactOptions {
  readonly allowInexact?: boolean
}

/** `advice` says how to reach the goal with exact results. */
export function checkImpact({ effects, problems }: Impact, { allowInexact }: ImpactOptions, advice: string): void {
  for (const effect of effects) print(`${escapeControls(effect)}\n`)
  if (allowInexact !== true && problems.length > 0) {
    const remedy = advice === '' ? 'To continue anyway' : `${advice}. To continue anyway`
    throw new CliError(`nothing was changed, because ${problems.join(', and ')}. ${remedy}, add --allow-inexact`)
  }
  for (const problem of problems) printNote(`warning: ${problem}`)
}
