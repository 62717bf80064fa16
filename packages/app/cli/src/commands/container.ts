/** `ottla container`: hidden subcommands that the container image's scripts call. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { CliError } from '@ottla/host/process'
import { lineLogger, NodeClock } from '@ottla/server'
import type { Command } from 'commander'
import { SECRETS_DIR, serverProperties } from '../container/image-settings.ts'
import { quorumFormatOf } from '../container/quorum-format.ts'
import { readConfig } from '../node/config-file.ts'
import { start } from './start.ts'
import { storageFormat } from './storage-format.ts'

const MOUNTED_CONFIG_PATH = '/mnt/shared/config/server.properties'
const CONFIG_PATH = '/opt/kafka/config/server.properties'
/** Used if CLUSTER_ID is unset. It matches Apache Kafka's image, so both can use the same volume. */
const DEFAULT_CLUSTER_ID = '5L6g3nShT-eMCtK--X86sw'

export function container(command: Command): void {
  command.description('the steps of the container image')
  command.command('configure').description(`writes ${CONFIG_PATH}`).action(configure)
  command.command('start').description('formats the directories if they are empty, and starts the node').action(run)
}

function configure(): void {
  writeFileSync(CONFIG_PATH, serverProperties(process.env, fileText(MOUNTED_CONFIG_PATH), readSecret), { mode: 0o600 })
}

function readSecret(name: string): string {
  const path = join(SECRETS_DIR, name)
  const text = fileText(path)
  if (text === null) throw new CliError(`${path} does not exist. Mount it, or correct the variable that names it`)
  return text.trimEnd()
}

function fileText(path: string): string | null {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOENT') return null
    throw new CliError(`${path} cannot be read: ${code}`, { cause: error })
  }
}

async function run(): Promise<void> {
  const config = await readConfig(CONFIG_PATH)
  const clusterId = process.env['CLUSTER_ID'] || DEFAULT_CLUSTER_ID
  const logger = lineLogger(new NodeClock(), 'info', (line) => process.stderr.write(line))
  await storageFormat({
    config: CONFIG_PATH,
    clusterId,
    ignoreFormatted: true,
    feature: [],
    addScram: [],
    ...(await quorumFormatOf(config, clusterId, logger)),
  })
  await start({ config: CONFIG_PATH, override: [] }, (nodeId) => {
    if (config.isBroker)
      log(`[BrokerLifecycleManager id=${nodeId}] The broker has been unfenced. Transitioning from RECOVERY to RUNNING.`)
    log(`[KafkaRaftServer nodeId=${nodeId}] Kafka Server started`)
  })
}

/** Testcontainers and other programs wait for these lines of Apache Kafka's log. */
function log(message: string): void {
  const at = new Date().toISOString().replace('T', ' ').replace('.', ',').replace('Z', '')
  process.stdout.write(`[${at}] INFO ${message}\n`)
}
