import type { Plan } from '@ottla/connect'
import { CliError } from '@ottla/host/process'
import { callWorker, type WorkerOptions } from './connect-worker.ts'

/** The settings that say what a source reads. Lists may grow. */
const SELECTION_SETTINGS = [
  'database.hostname',
  'database.port',
  'database.dbname',
  'table.include.list',
  'table.whitelist',
  'file',
]

/** Throws CliError if a generated name belongs to a source that reads something that the plan does not. */
export async function refuseReplacedSource({ name, config }: Plan, options: WorkerOptions): Promise<void> {
  const connectors = await callWorker(options, 'configs', 'GET', '/connectors?expand=info')
  const existing = Object.hasOwn(connectors, name) ? connectors[name]!.info.config : {}
  for (const setting of SELECTION_SETTINGS) {
    const planned = config[setting]?.split(',') ?? []
    const lost = existing[setting]?.split(',').filter((item) => !planned.includes(item)) ?? []
    if (lost.length === 0) continue
    throw new CliError(
      `connector ${name} already exists, and would stop reading ${setting}=${lost.join().replaceAll('\\.', '.')}. To add tables, list the old ones too. For a second source, choose another --name and topic prefix. To replace it, add --name ${name}`,
      { exitCode: 2 },
    )
  }
}
