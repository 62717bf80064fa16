/** Configures, formats and starts the node of a container. */
import { hostname } from 'node:os'
import { join } from 'node:path'
import { DiskError, type Logger, parseProperties } from '@ottla/base'
import { readMetaProperties } from '@ottla/log'
import type { BrokerConfig } from '@ottla/metadata'
import { directoriesOf, hasOtherControllers, healIdentity, lineLogger, NodeClock, NodeDisk } from '@ottla/server'
import { startNode } from '../commands/start.ts'
import { formatDirectories } from '../commands/storage-format.ts'
import { parseKeyValues } from '../input/key-values.ts'
import { readProperties, resolveConfig } from '../node/config-file.ts'
import { expectsEmbeddedZooKeeper, withEmbeddedController } from './embedded-zookeeper.ts'
import { readOptionalFile } from './environment.ts'
import { canGenerateFile, checkSample, readGeneratedFile, writeGeneratedFile } from './generated-file.ts'
import { CONFIG_PATH, type ImageSettings, imageSettings, OPEN_PORT_SETTINGS } from './image-settings.ts'
import { readMounts } from './mounts.ts'
import { chooseQuorumFormat } from './quorum-format.ts'
import { assertWritable, Volumes } from './volumes.ts'

/** It matches Apache Kafka's image, so that nodes of both images can form a cluster. */
const DEFAULT_CLUSTER_ID = '5L6g3nShT-eMCtK--X86sw'

/** Writes server.properties for scripts that read or edit it before the node starts. */
export function configure(): void {
  if (canGenerateFile()) writeGeneratedFile(currentSettings().properties)
}

export function printConfig(): void {
  process.stdout.write(currentSettings().properties)
}

/** Formats empty directories, and resolves when the node has stopped. */
export async function launch(): Promise<void> {
  const settings = currentSettings()
  const logger = stderrLogger()
  const config = await resolveConfig(parseProperties(readGeneratedFile(settings.properties, logger)))
  const { ignoredVariables = [], initialControllers, jaasFile } = settings
  if (ignoredVariables.length > 0) {
    logger.log('warn', "ignoring environment variables that Bitnami's image also ignores", {
      names: ignoredVariables.join(', '),
    })
  }
  if (replacesZooKeeper()) logger.log('warn', 'this image has no ZooKeeper, so the broker runs as a single KRaft node')
  // A directory that has lost its meta.properties must not be formatted again.
  const world = { disk: new NodeDisk(), clock: new NodeClock(), logger }
  for (const dir of directoriesOf(config)) {
    await healIdentity(config, world, dir).catch((error: unknown) => {
      // The checks below explain an inaccessible directory better.
      if (!(error instanceof DiskError)) throw error
    })
  }
  checkDirectories(config, logger)
  const clusterId = (await chooseClusterId(config, logger)) || settings.clusterId || DEFAULT_CLUSTER_ID
  await formatDirectories(config, {
    clusterId,
    ignoreFormatted: true,
    feature: [],
    addScram: settings.scramUsers,
    ...(initialControllers && config.isController
      ? { initialControllers }
      : await chooseQuorumFormat(config, clusterId, logger)),
  })
  if (jaasFile !== undefined) {
    process.env['KAFKA_OPTS'] = `-Djava.security.auth.login.config=${jaasFile} ${process.env['KAFKA_OPTS'] ?? ''}`
  }
  await startNode(config, CONFIG_PATH, () => logStartupMessages(config))
}

/** `kafka-server-start`. Like the original, it takes no broker configs from the environment. */
export async function serverStart(file: string, overrides: readonly string[]): Promise<void> {
  checkSample(file, currentSettings, stderrLogger())
  const written = [...OPEN_PORT_SETTINGS, ...(await readProperties(file)), ...parseKeyValues('--override', overrides)]
  const config = await resolveConfig(new Map(written))
  checkDirectories(config, stderrLogger())
  await startNode(config, file, () => logStartupMessages(config))
}

function replacesZooKeeper(): boolean {
  return expectsEmbeddedZooKeeper(process.env, readOptionalFile)
}

function currentSettings(): ImageSettings {
  const environment = replacesZooKeeper() ? withEmbeddedController(process.env) : process.env
  return imageSettings(environment, readOptionalFile, () => new Volumes(readMounts(), stderrLogger()).defaultLogDir())
}

function checkDirectories(config: BrokerConfig, logger: Logger): void {
  const volumes = new Volumes(readMounts(), logger)
  const dirs = directoriesOf(config)
  // The node survives the failure of any other directory.
  assertWritable(config.metadataLogDir)
  if (process.env['OTTLA_IGNORE_EXISTING_DATA'] !== 'true') {
    volumes.refuseUnusedData(dirs, config.nodeId, { isSoleController: !hasOtherControllers(config, hostname()) })
  }
  for (const dir of dirs) {
    if (!volumes.isPersistent(dir)) {
      logger.log('warn', `${dir} is not on a persistent volume, and may be lost with the container`)
    }
  }
}

/**
 * Testcontainers for Go formats with a random id despite CLUSTER_ID. That is harmless for a single controller that has
 * never run. In any other case, a mismatch suggests the wrong volume, and formatting rejects it.
 */
async function chooseClusterId(config: BrokerConfig, logger: Logger): Promise<string | undefined> {
  const requested = process.env['CLUSTER_ID']
  const stored = await storedClusterId(config)
  if (!requested || !stored || requested === stored) return requested || stored
  const hasRun = readOptionalFile(join(config.metadataLogDir, '__cluster_metadata-0', 'quorum-state')) !== null
  if (hasRun || !config.isController || hasOtherControllers(config, hostname())) return requested
  logger.log('warn', 'ignoring CLUSTER_ID, because the storage was formatted with another id', { requested, stored })
  return stored
}

async function storedClusterId(config: BrokerConfig): Promise<string | undefined> {
  for (const dir of directoriesOf(config)) {
    const meta = await readMetaProperties(new NodeDisk(), dir)
    if (meta !== null) return meta.clusterId
  }
  return undefined
}

function stderrLogger(): Logger {
  return lineLogger(new NodeClock(), 'info', (line) => process.stderr.write(line))
}

/** Testcontainers and other programs wait for these lines of Apache Kafka's log. */
function logStartupMessages({ isBroker, nodeId }: BrokerConfig): void {
  const time = new Date().toISOString().replace('T', ' ').replace('.', ',').replace('Z', '')
  const log = (message: string): boolean => process.stdout.write(`[${time}] INFO ${message}\n`)
  if (isBroker) {
    log(`[BrokerLifecycleManager id=${nodeId}] The broker has been unfenced. Transitioning from RECOVERY to RUNNING.`)
  }
  if (replacesZooKeeper()) log(`[KafkaServer id=${nodeId}] started`)
  log(`[KafkaRaftServer nodeId=${nodeId}] Kafka Server started`)
}
