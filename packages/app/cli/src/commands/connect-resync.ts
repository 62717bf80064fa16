/** `ottla connect resync`: repairs a capture or a copy, and shows its progress. */
import { setTimeout as sleep } from 'node:timers/promises'
import { CliError, withInvokedCommand } from '@ottla/host/process'
import type { Command } from 'commander'
import { fetchStatuses, findNewFailure, hasFailed } from '../connect/connect-status.ts'
import { addWorkerOptions, callWorker, connectCommandLine, type WorkerOptions } from '../connect/connect-worker.ts'
import { print, printNote } from '../output/print.ts'

interface ResyncOptions extends WorkerOptions {
  readonly tables?: string
  readonly wait: boolean
}

const POLL_INTERVAL_MS = 500

export function addResyncCommand(parent: Command): void {
  addWorkerOptions(parent.command('resync').description('makes a capture or a copy equal to its source again'))
    .argument('<name>')
    .option('--tables <names>', 'comma-separated tables of a capture (default: all)')
    .option('--no-wait', 'return as soon as the worker has stored the request')
    .addHelpText(
      'after',
      `
A capture reads its tables again, and its queries and copies follow. A copy deletes the rows of its target that its topic
lacks, unless it was created with --merge, and writes the others again. Neither empties anything meanwhile.

Example:
  ottla connect resync shop-changes --tables orders`,
    )
    .action(resync)
}

async function resync(name: string, options: ResyncOptions): Promise<void> {
  const path = `/connectors/${encodeURIComponent(name)}/resync`
  const previousFailure = (await fetchStatuses(name, options)).find(hasFailed)
  const query = options.tables === undefined ? '' : `?tables=${encodeURIComponent(options.tables)}`
  await callWorker(options, 'accepted', 'POST', path + query)
  const statusCommand = `\`${connectCommandLine(options, `status ${name}`)}\``
  const startMs = performance.now()
  for (let shown = ''; options.wait; await sleep(POLL_INTERVAL_MS)) {
    const { isPending, tables } = await callWorker(options, 'resync', 'GET', path)
    if (isPending === null) break
    if (!isPending) {
      return print(tables.length > 0 ? `resynced ${name}\n` : `${name} is copying all rows of its topic again\n`)
    }
    const statuses = await fetchStatuses(name, options)
    const failure = findNewFailure(statuses, previousFailure, startMs)
    if (failure !== null) throw new CliError(`${name} has failed, and will resync when it next starts: ${failure}`)
    const progress = [
      ...tables.flatMap(({ table, rowsRead }) => (rowsRead === null ? [] : `${table}: ${rowsRead} rows read`)),
      ...statuses.flatMap(({ state, trace }) => (state === 'RUNNING' ? (trace ?? []) : [])),
    ].join('; ')
    if (progress !== shown && progress !== '') printNote(progress)
    shown = progress
  }
  print(withInvokedCommand(`requested a resync of ${name}. ${statusCommand} shows whether it works\n`))
}
