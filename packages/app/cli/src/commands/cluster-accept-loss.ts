/** `ottla cluster accept-loss`: previews the records that no replica could restore, and continues without them. */
import { type Kafka, KafkaError, type TopicPartition } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { type ReportedLoss, reportedLosses } from '@ottla/platform'
import type { Command } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { type ConfirmOptions, confirmChange } from '../output/confirm.ts'
import { ACCEPTANCE_EFFECTS, formatDataLoss } from '../output/data-loss.ts'
import { pluralize, print, printNote, printRows } from '../output/print.ts'
import { findDivergedGroups, findSkippingGroups, type GroupRewind } from './skipping-groups.ts'

export function addAcceptLossCommand(command: Command): void {
  addClusterOptions(
    command
      .command('accept-loss')
      .description('shows lost records, and returns damaged partitions to service without them'),
  )
    .argument('[partitions...]', 'for example orders-0 (default: all that have lost records)')
    .option('--dry-run', 'show the lost offsets without changing anything')
    .option('-y, --yes', 'do not ask for confirmation')
    .addHelpText('after', '\nExample:\n  ottla cluster accept-loss --dry-run')
    .action(async (partitions: string[], options: ClusterOptions & ConfirmOptions) => {
      await withKafka(options, async (kafka) => await acceptLoss(kafka, partitions, options))
    })
}

async function acceptLoss(kafka: Kafka, selected: readonly string[], options: ConfirmOptions): Promise<void> {
  const { cluster } = kafka.admin()
  const isSelected = (partition: TopicPartition): boolean =>
    selected.length === 0 || selected.includes(nameOf(partition))
  const directories = await cluster.logDirectories()
  const losses = reportedLosses(directories)
    .filter(isSelected)
    .sort((a, b) => a.topic.localeCompare(b.topic) || a.partition - b.partition)
  for (const { brokerId, replicas } of directories) {
    for (const replica of replicas.filter(isSelected)) {
      if (replica.damage === undefined || replica.dataLosses !== undefined) continue
      printNote(
        `${nameOf(replica)} is damaged on broker ${brokerId}, which is still examining it or waiting for another replica to repair it.`,
      )
    }
  }
  if (losses.length === 0 && (await rewindDivergedGroups(kafka, isSelected, options))) return
  const unaffected = selected.filter((name) => !losses.some((loss) => nameOf(loss) === name))
  if (unaffected.length > 0) throw new CliError(`no running broker reports a loss in ${unaffected.join(', ')}`)
  if (losses.length === 0) return printNote('No running broker reports a loss. Nothing was changed.')
  await acceptReported(kafka, losses, options)
}

async function acceptReported(kafka: Kafka, losses: readonly ReportedLoss[], options: ConfirmOptions): Promise<void> {
  const { cluster } = kafka.admin()
  for (const loss of losses) print(formatDataLoss(`${nameOf(loss)} on broker ${loss.brokerId}`, loss))
  print(ACCEPTANCE_EFFECTS)
  for (const { id } of (await cluster.describe()).brokers.filter(({ isFenced }) => isFenced)) {
    print(`Broker ${id} is down. If it has replicas of these partitions, it may still hold the records.\n`)
  }
  // A salvage reuses no offset. It may also be what a group's coordinator waits for, so it never depends on groups.
  const continued = losses.filter(({ isDamaged, topic }) => !isDamaged && !topic.startsWith('__'))
  const rewinds = await findSkippingGroups(kafka, continued).catch(asKafkaError)
  if (rewinds instanceof KafkaError) printNote(`warning: ${uncheckedGroups(rewinds)}`)
  else printRewinds(rewinds)
  const count = new Set(losses.map(nameOf)).size
  if (!(await confirmChange(`${pluralize(count, 'partition')} will continue without these records`, options))) return
  const failures: string[] = []
  for (const loss of losses) {
    const [name, { brokerId }] = [nameOf(loss), loss]
    // The report is the only reminder, so it stays until the groups are safe.
    const reason = continued.includes(loss) ? await rewindGroups(kafka, loss, rewinds) : null
    if (reason !== null) {
      failures.push(`${name}: ${reason}`)
      continue
    }
    try {
      await cluster.acceptDataLoss(brokerId, loss.id)
      printNote(`Accepted the loss in ${name} on broker ${brokerId}.`)
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      failures.push(`${name} on broker ${brokerId}: ${error.message}`)
    }
  }
  if (failures.length > 0) throw new CliError(`some losses could not be accepted:\n  ${failures.join('\n  ')}`)
}

/** Resolves to false if there are none. */
async function rewindDivergedGroups(
  kafka: Kafka,
  isSelected: (partition: TopicPartition) => boolean,
  options: ConfirmOptions,
): Promise<boolean> {
  const found = await findDivergedGroups(kafka).catch(asKafkaError)
  if (found instanceof KafkaError) printNote(`warning: ${uncheckedGroups(found)}`)
  const rewinds = found instanceof KafkaError ? [] : found.filter(isSelected)
  if (rewinds.length === 0) return false
  printRewinds(rewinds)
  if (!(await confirmChange(`${pluralize(rewinds.length, 'offset')} will be moved back`, options))) return true
  const failures: string[] = []
  for (const rewind of rewinds) {
    const reason = await rewindGroups(kafka, rewind, [rewind])
    if (reason !== null) failures.push(`${nameOf(rewind)}: ${reason}`)
  }
  if (failures.length > 0) throw new CliError(`some groups may still skip records:\n  ${failures.join('\n  ')}`)
  printNote('The groups continue at these offsets.')
  return true
}

const nameOf = ({ topic, partition }: TopicPartition): string => `${topic}-${partition}`

function asKafkaError(error: unknown): KafkaError {
  if (!(error instanceof KafkaError)) throw error
  return error
}

const uncheckedGroups = ({ message }: KafkaError): string =>
  `cannot check whether groups would skip new records: ${message}`

function printRewinds(rewinds: readonly GroupRewind[]): void {
  if (rewinds.length === 0) return
  print(
    '\nNew records reuse lost offsets. These groups would skip them, so they must be stopped, and are moved back:\n',
  )
  printRows(rewinds, 'table', {
    GROUP: ({ groupId }) => groupId,
    PARTITION: nameOf,
    FROM: ({ committed }) => committed,
    TO: ({ offset }) => offset,
  })
}

/** Resolves to the reason why some group of the partition may still skip records, or null. */
async function rewindGroups(
  kafka: Kafka,
  { topic, partition }: TopicPartition,
  rewinds: readonly GroupRewind[] | KafkaError,
): Promise<string | null> {
  if (rewinds instanceof KafkaError) return uncheckedGroups(rewinds)
  const reasons: string[] = []
  for (const { groupId, offset } of rewinds.filter((own) => own.topic === topic && own.partition === partition)) {
    const result = await kafka.admin().groups.commit(groupId, { topic, partition, offset }).catch(asKafkaError)
    if (result instanceof KafkaError) reasons.push(`cannot move group ${groupId} back: ${result.message}`)
  }
  return reasons.length === 0 ? null : reasons.join('; ')
}
