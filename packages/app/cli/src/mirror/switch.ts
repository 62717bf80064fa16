/** `ottla mirror promote`, `failover` and `delete`. */

import { parseDuration } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { describeStopped, findApplications, type MirrorStatus, Mirrors } from '@ottla/platform'
import type { Command } from 'commander'
import { type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { type ConfirmOptions, confirmChange } from '../output/confirm.ts'
import { escapeControls, pluralize, print, printNote } from '../output/print.ts'
import { mirrorSubcommand } from './common.ts'
import { printGroupsAtRisk, printList, printLosses } from './losses.ts'
import { formatAgo } from './status.ts'

interface SwitchOptions extends ClusterOptions, ConfirmOptions {
  readonly acceptGaps?: boolean
  readonly timeout?: string
}

/** Waits shorter than this are not reported. */
const NOTE_AFTER_MS = 700
const DRY_RUN_OPTION = ['--dry-run', 'only list what would be lost or left behind'] as const

export function addSwitchCommands(command: Command): void {
  mirrorSubcommand(command, 'promote', 'makes the topics writable once they have caught up (planned switchover)')
    .option('--timeout <duration>', 'cancel the promotion after this long, such as 5m (default: no limit)')
    .option('--accept-gaps', 'promote even if the mirror may have missed records or tombstones')
    .option(...DRY_RUN_OPTION)
    .option('-y, --yes', 'ignored; this command never asks for confirmation')
    .action(async (name: string, options: SwitchOptions) => {
      const signal = options.timeout === undefined ? undefined : AbortSignal.timeout(parseDuration(options.timeout))
      await withKafka(options, (kafka) => promote(kafka, name, options, signal))
    })
  mirrorSubcommand(
    command,
    'failover',
    'makes the topics writable immediately, even if the source is unavailable',
    ' --yes',
  )
    .option(...DRY_RUN_OPTION)
    .option('-y, --yes', 'do not ask for confirmation')
    .action(async (name: string, options: SwitchOptions) => {
      await withKafka(options, async (kafka) => {
        const mirrors = new Mirrors(kafka)
        if (!(await confirmStop(await mirrors.describe(name), options))) return
        printStop(await mirrors.failover(name, { onStatus: createWaitReporter() }))
        printList('Applications that need a rebuild', describeStopped(await findApplications(kafka)))
      })
    })
  mirrorSubcommand(command, 'delete', 'deletes a mirror; its topics remain and become writable', ' --yes')
    .option('-y, --yes', 'do not ask for confirmation')
    .action(async (name: string, options: SwitchOptions) => {
      await withKafka(options, async (kafka) => {
        const mirrors = new Mirrors(kafka)
        await confirmStop(await mirrors.describe(name), options)
        await mirrors.delete(name, { onStatus: createWaitReporter() })
        print(`deleted the mirror ${name}. Its topics stay, and accept writes\n`)
      })
    })
}

async function promote(
  kafka: Kafka,
  name: string,
  { dryRun, acceptGaps = false }: SwitchOptions,
  signal: AbortSignal | undefined,
): Promise<void> {
  const mirrors = new Mirrors(kafka)
  if (dryRun === true) {
    const status = await mirrors.describe(name)
    print(`${lagText(status)}.\n`)
    printLosses(status, 'promote')
    return printNote('Nothing was changed.')
  }
  const complete = async (until: { signal?: AbortSignal }): Promise<void> => {
    const status = await mirrors.promote(name, { onStatus: createWaitReporter(), acceptGaps, ...until })
    printStop(status)
    printLosses(status, 'promote')
  }
  printNote(`The brokers continue if this command ends. \`ottla mirror resume ${name}\` cancels the promotion.`)
  try {
    await complete(signal ? { signal } : {})
  } catch (error) {
    if (signal?.aborted !== true) throw error
    const { state, waitingFor } = await mirrors.describe(name)
    if (state !== 'promoting') return await complete({})
    await mirrors.resume(name)
    throw new CliError(`the promotion was canceled while waiting for ${escapeControls(waitingFor ?? 'the brokers')}`, {
      exitCode: 6,
    })
  }
}

/** Resolves to false in a dry run. */
async function confirmStop(status: MirrorStatus, options: SwitchOptions): Promise<boolean> {
  if (status.state === 'stopped') return true
  print(`${lagText(status)}.\n`)
  printLosses(status, 'failover')
  printGroupsAtRisk(status)
  print('\n')
  return await confirmChange(`This stops mirror ${status.name} permanently, and aborts its open transactions`, options)
}

function lagText({ lag, lastContactMs }: MirrorStatus): string {
  const contact =
    lastContactMs === null ? 'The source has never responded' : `The last contact was ${formatAgo(lastContactMs)}`
  return `${contact}. The last known lag is ${lag === null ? 'unknown for some partitions' : pluralize(lag, 'record')}`
}

function printStop(status: MirrorStatus): void {
  const { name, partitions, abortedTransactions } = status
  const topics = pluralize(new Set(partitions.map(({ topic }) => topic)).size, 'topic')
  print(`the mirror ${name} has stopped, and this cluster accepts writes to ${topics}\n${lagText(status)}.\n`)
  for (const { topic, partition, lag } of partitions) {
    if (lag !== 0) print(`  ${topic}-${partition}: lag ${lag ?? 'unknown'}\n`)
  }
  if (abortedTransactions > 0) {
    print(`Aborted: ${pluralize(abortedTransactions, 'open transaction')}, counted in each partition.\n`)
  }
  printGroupsAtRisk(status)
  printNote(`Point your clients to this cluster now. \`ottla mirror reverse ${name}\` makes the old source its mirror.`)
}

/** Prints what the switchover is waiting for whenever that changes. */
function createWaitReporter(): (status: MirrorStatus) => void {
  let last = { text: '', sinceMs: 0, isShown: true }
  return ({ waitingFor }) => {
    if ((waitingFor ?? '') !== last.text) {
      last = { text: waitingFor ?? '', sinceMs: Date.now(), isShown: waitingFor === null }
    }
    if (last.isShown || Date.now() < last.sinceMs + NOTE_AFTER_MS) return
    last.isShown = true
    printNote(`waiting for ${escapeControls(last.text)}`)
  }
}
