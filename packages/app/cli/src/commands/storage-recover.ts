/** `ottla storage recover` and `accept-loss`: replay the write-ahead logs of a stopped node, and check its logs. */
import { hostname } from 'node:os'
import { CONFIG_OPTION, DiskError, MetricRegistry, silentLogger } from '@ottla/base'
import { CliError } from '@ottla/host/process'
import { checkForLosses, findLogs, isNoSpace, type LogDir, type LogWorld, MoveMarkers } from '@ottla/log'
import { hasOtherControllers, NodeClock, NodeDisk, NodeRandom, openStorage } from '@ottla/server'
import { parseKeyValues } from '../input/key-values.ts'
import { type BrokerSelection, readBrokerConfig } from '../machine/select-broker.ts'
import { isMetadataDamaged, planMetadataRebuild, type RecoveredNode } from '../node/metadata-loss.ts'
import { type ConfirmOptions, confirmChange } from '../output/confirm.ts'
import { ACCEPTANCE_EFFECTS, formatDataLoss } from '../output/data-loss.ts'
import { pluralize, print, printNote } from '../output/print.ts'
import { createScramUserRecord } from './scram-users.ts'

const REPLICATE_ADVICE = 'Start Ottla, which replicates it from the other controllers.'

export type StorageRecoverOptions = BrokerSelection

export interface AcceptLossOptions extends StorageRecoverOptions, ConfirmOptions {
  readonly addScram: readonly string[]
  /** Each is `TOPIC=COUNT`. */
  readonly partitions: readonly string[]
}

export async function storageRecover(options: StorageRecoverOptions): Promise<void> {
  await withRecoveredDirs(options, async (dirs, node) => {
    if (await isMetadataDamaged(node)) {
      const remedy = hasOtherControllers(node.config, hostname())
        ? REPLICATE_ADVICE
        : `Run \`ottla storage accept-loss ${CONFIG_OPTION}\`.`
      throw new CliError(`the directories are not ready: the metadata log is damaged. ${remedy}`)
    }
    const losses = dirs.flatMap((dir) => dir.losses.all())
    if (losses.length === 0 && dirs.some((dir) => dir.losses.unfenced.size > 0)) {
      throw new CliError(
        'the directories are not ready for Apache Kafka: transaction state was lost. Start Ottla once, so that it fences the affected producers',
      )
    }
    if (losses.length === 0) return printNote('The directories are ready for Ottla or Apache Kafka.')
    const advice = losses.every(({ status }) => status === 'accepted')
      ? 'The loss is accepted. Start Ottla once, so that it salvages these logs.'
      : `Start Ottla, which restores the records from other replicas. If there are none, run \`ottla storage accept-loss ${CONFIG_OPTION}\`.`
    const list = losses.map((loss) => formatDataLoss(loss.partition, loss)).join('')
    throw new CliError(
      `the directories are not ready for Apache Kafka, which would not report these missing records:\n${list}${advice}`,
    )
  })
}

/** Only the broker knows whether another replica can repair a log, so the salvage is left to its next startup. */
export async function storageAcceptLoss(options: AcceptLossOptions): Promise<void> {
  if (options.dryRun === true) {
    printNote('A dry run also replays the write-ahead log and records its findings, as a startup would.')
  }
  await withRecoveredDirs(options, async (dirs, node) => {
    await acceptMetadataLoss(node, options)
    const all = dirs.flatMap((dir) => dir.losses.all())
    if (all.length === 0) {
      return printNote(
        'No loss was found in the logs that these directories hold. The running node also reports those of a replaced disk: see `ottla cluster health`.',
      )
    }
    for (const loss of all) print(formatDataLoss(loss.partition, loss))
    print(ACCEPTANCE_EFFECTS)
    const count = new Set(all.map(({ partition }) => partition)).size
    if (!(await confirmChange(`${pluralize(count, 'partition')} will continue without these records`, options))) return
    for (const { losses, path } of dirs) {
      for (const loss of losses.all()) {
        losses.update({ ...loss, status: 'accepted' })
        if (loss.salvage === undefined) losses.remove(loss.partition, ({ id }) => id === loss.id)
      }
      if (!(await losses.save())) throw new CliError(describeFullDisk(path))
    }
    printNote('The loss is accepted. Start the node: it salvages the damaged logs that no other replica can repair.')
  })
}

async function acceptMetadataLoss(node: RecoveredNode, options: AcceptLossOptions): Promise<void> {
  const isDamaged = await isMetadataDamaged(node)
  if (!isDamaged || hasOtherControllers(node.config, hostname())) {
    if (options.addScram.length > 0 || options.partitions.length > 0) {
      throw new CliError("--add-scram and --partitions apply only if a sole controller's metadata log is damaged")
    }
    if (isDamaged) printNote(`The metadata log is damaged. ${REPLICATE_ADVICE}`)
    return
  }
  const partitionCounts = new Map<string, number>()
  for (const [topic, count] of parseKeyValues('--partitions', options.partitions)) {
    if (!/^[1-9]\d{0,4}$/.test(count)) throw new CliError(`--partitions ${topic}: the count must be from 1 to 99999`)
    partitionCounts.set(topic, Number(count))
  }
  const users = await Promise.all(options.addScram.map(createScramUserRecord))
  const rebuild = await planMetadataRebuild(node, { partitionCounts, users })
  print(rebuild.preview)
  if (!(await confirmChange('the metadata will be rebuilt from what is intact', options))) return
  printNote(`The metadata is rebuilt. The old files are in ${await rebuild.apply()}.`)
}

/** Runs `work` while the directories are locked. Throws CliError if one of them cannot be recovered. */
async function withRecoveredDirs(
  options: StorageRecoverOptions,
  work: (dirs: readonly LogDir[], node: RecoveredNode) => Promise<void>,
): Promise<void> {
  const config = await readBrokerConfig(options)
  const world: LogWorld = {
    disk: new NodeDisk(),
    clock: new NodeClock(),
    random: new NodeRandom(),
    logger: silentLogger,
    metrics: new MetricRegistry(),
  }
  const storage = await openStorage(config, world).catch((error: Error) => {
    const isLocked = error instanceof DiskError && error.code === 'ELOCKED'
    throw isLocked ? new CliError(`${error.path} is in use. Stop the node first`, { cause: error }) : error
  })
  try {
    await new MoveMarkers(world, storage.logDirs, (dir, error) => dir.fail(error)).recover()
    const logs = await findLogs(world, storage.logDirs, (dir, error) => dir.fail(error))
    for (const found of logs) {
      const { dir, replay } = found
      const summary =
        replay === null
          ? 'nothing to replay'
          : `replayed ${pluralize(replay.replayedBytes, 'byte')} into ${pluralize(replay.endOffsets.size, 'partition')}`
      print(`${dir.path}: ${summary}\n`)
      await checkForLosses(world, found)
    }
    const problems = storage.logDirs.flatMap(({ path, failure }) => {
      if (failure === null) return []
      const { message } = failure
      return isNoSpace(failure) ? describeFullDisk(path) : `cannot open ${path}: ${message}`
    })
    if (problems.length > 0) throw new CliError(`the directories are not ready:\n  ${problems.join('\n  ')}`)
    await work(storage.logDirs, { config, world, logs, metadataDirectoryId: storage.idOf(storage.metadataDir) })
  } finally {
    await storage.release()
  }
}

function describeFullDisk(path: string): string {
  return `${path} is full. Free some space and run this command again`
}
