import type { Plan } from '@ottla/connect'
import { CliError } from '@ottla/host/process'
import { callWorker, connectCommandLine, type WorkerOptions } from './connect-worker.ts'

type Config = Plan['config']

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
export async function refuseReplacedSource(
  { name, config }: Plan,
  options: WorkerOptions & { readonly tables: readonly string[] },
): Promise<void> {
  const connectors = await callWorker(options, 'configs', 'GET', '/connectors?expand=info')
  const existing = Object.hasOwn(connectors, name) ? connectors[name]!.info.config : {}
  for (const setting of SELECTION_SETTINGS) {
    const planned = config[setting]?.split(',') ?? []
    const lost = existing[setting]?.split(',').filter((item) => !planned.includes(item)) ?? []
    if (lost.length === 0) continue
    // A plan for all tables of the same database omits only those that no longer exist.
    if (setting.startsWith('table.') && options.tables.includes('*') && databaseOf(existing) === databaseOf(config)) {
      continue
    }
    throw new CliError(
      `connector ${name} already exists, and would stop reading ${setting}=${lost.join().replaceAll('\\.', '.')}. To add tables, list the old ones too. For a second source, choose another --name and topic prefix. To replace it, add --name ${name}`,
      { exitCode: 2 },
    )
  }
}

/** Throws CliError if another connector owns one of the plan's topics. Warns if one captures the same table. */
export async function checkOtherCaptures({ name, config }: Plan, options: WorkerOptions): Promise<void> {
  if (config['ottla.table.mode'] !== 'true') return
  const connectors = await callWorker(options, 'configs', 'GET', '/connectors?expand=info')
  const planned = new Set(capturedTables(config))
  for (const [other, { info }] of Object.entries(connectors)) {
    const table = capturedTables(info.config).find((candidate) => planned.has(candidate))
    if (other === name || table === undefined) continue
    const overlap = `connector ${other} already captures ${table}`
    const deletion = `\`${connectCommandLine(options, `delete ${other}`)}\``
    if (info.config['topic.prefix'] === config['topic.prefix']) {
      throw new CliError(
        `${overlap} into the same topic. To update it, use --name ${other}. Otherwise choose another topic.prefix, or run ${deletion}`,
        { exitCode: 2 },
      )
    }
    if (databaseOf(info.config) !== databaseOf(config)) continue
    const slot =
      info.config['slot.name'] === undefined ? '' : ', and its replication slot retains WAL even if it has failed'
    process.stderr.write(`warning: ${overlap}${slot}. If you no longer need it, run ${deletion}\n`)
  }
}

function capturedTables(config: Config): readonly string[] {
  return config['table.include.list']?.replaceAll('\\.', '.').split(',') ?? []
}

/** MySQL's connector names its database only in the list of tables. */
function databaseOf(config: Config): string {
  const name = config['database.dbname'] ?? capturedTables(config)[0]?.split('.')[0]
  return config['connection.url'] ?? `${config['database.hostname']}:${config['database.port']}/${name}`
}
