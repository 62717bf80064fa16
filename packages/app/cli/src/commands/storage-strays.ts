/**
 * `ottla storage strays` and `remove-strays`. The node may be running, because it never uses a stray directory again.
 */
import { basename } from 'node:path'
import { pushAll } from '@ottla/base/arrays'
import { CliError } from '@ottla/host/process'
import { findStrayDirectories, type StrayDirectory } from '@ottla/log'
import { directoriesOf, NodeDisk } from '@ottla/server'
import { type BrokerSelection, readBrokerConfig } from '../machine/select-broker.ts'
import { type ConfirmOptions, confirmChange } from '../output/confirm.ts'
import { type Columns, type Format, pluralize, printNote, printRows } from '../output/print.ts'

export interface ListStraysOptions extends BrokerSelection {
  readonly output: Format
}

export interface RemoveStraysOptions extends ConfirmOptions, BrokerSelection {
  readonly all?: boolean
}

const COLUMNS: Columns<StrayDirectory> = {
  DIRECTORY: ({ path }) => path,
  BYTES: ({ bytes }) => bytes,
  MODIFIED: ({ modifiedMs }) => new Date(modifiedMs).toISOString(),
}

export async function listStrays(options: ListStraysOptions): Promise<void> {
  const strays = await findStrays(options)
  const { output } = options
  if (strays.length === 0 && output === 'table') printNote('There are no stray directories.')
  else printRows(strays, output, COLUMNS)
}

export async function removeStrays(names: readonly string[], options: RemoveStraysOptions): Promise<void> {
  const { all = false } = options
  if (all ? names.length > 0 : names.length === 0) throw new CliError('specify the directories to remove, or use --all')
  const strays = await findStrays(options)
  const selected = all ? strays : names.flatMap((name) => select(strays, name))
  if (selected.length === 0) return printNote('There are no stray directories.')
  printRows(selected, 'table', COLUMNS)
  if (!(await confirmChange('these directories will be deleted, and may hold the only copy of records', options))) {
    return
  }
  const disk = new NodeDisk()
  for (const { path } of selected) await disk.removeDir(path)
  printNote(`Removed ${pluralize(selected.length, 'stray log')}.`)
}

function select(strays: readonly StrayDirectory[], name: string): StrayDirectory[] {
  const matches = strays.filter(({ path }) => path === name || basename(path) === name)
  if (matches.length === 0) {
    throw new CliError(`${name} is not a stray directory of this node. See: ottla storage strays`)
  }
  return matches
}

async function findStrays(options: BrokerSelection): Promise<StrayDirectory[]> {
  const disk = new NodeDisk()
  const strays: StrayDirectory[] = []
  for (const dir of directoriesOf(await readBrokerConfig(options))) {
    try {
      pushAll(strays, await findStrayDirectories(disk, dir))
    } catch (error) {
      printNote(`${dir} could not be checked: ${(error as Error).message}`)
      process.exitCode = 1
    }
  }
  return strays.sort((a, b) => a.modifiedMs - b.modifiedMs)
}
