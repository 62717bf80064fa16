/** `ottla cluster accept-loss`: previews the records that no replica could restore, and continues without them. */
import { type Kafka, KafkaError, type TopicPartition } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import type { Command } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { type ConfirmOptions, confirmChange } from '../output/confirm.ts'
import { ACCEPTANCE_EFFECTS, formatDataLoss } from '../output/data-loss.ts'
import { pluralize, print, printNote, printRows } from '../output/print.ts'
import { findSkippingGroups, type GroupRewind } from './skipping-groups.ts'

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
  const replicas = (await cluster.logDirectories())
    .flatMap(({ brokerId, replicas }) =>
      replicas.map((replica) => ({ ...replica, brokerId, name: `${replica.topic}-${replica.partition}` })),
    )
    .filter(({ name }) => selected.length === 0 || selected.includes(name))
    .sort((a, b) => a.topic.localeCompare(b.topic) || a.partition - b.partition)
  const losses = replicas.flatMap(({ dataLosses = [], ...replica }) => dataLosses.map((loss) => ({ ...replica, loss })))
  for (const { name, brokerId, damage, dataLosses } of replicas) {
    if (damage === undefined || dataLosses !== undefined) continue
    printNote(
      `${name} is damaged on broker ${brokerId}, which is still examining it or waiting for another replica to repair it.`,
    )
  }
  const unaffected = selected.filter((name) => !losses.some((loss) => loss.name === name))
  if (unaffected.length > 0) throw new CliError(`no running broker reports a loss in ${unaffected.join(', ')}`)
  if (losses.length === 0) return printNote('No running broker reports a loss. Nothing was changed.')

  for (const { name, brokerId, loss } of losses) print(formatDataLoss(`${name} on broker ${brokerId}`, loss))
  print(ACCEPTANCE_EFFECTS)
  for (const { id } of (await cluster.describe()).brokers.filter(({ isFenced }) => isFenced)) {
    print(`Broker ${id} is down. If it has replicas of these partitions, it may still hold the records.\n`)
  }
  // A salvage reuses no offset. It may also be what a group's coordinator waits for, so it never depends on groups.
  const continued = losses.filter(({ damage, topic }) => damage === undefined && !topic.startsWith('__'))
  const rewinds = await findSkippingGroups(kafka, continued).catch(asKafkaError)
  if (rewinds instanceof KafkaError) printNote(`warning: ${uncheckedGroups(rewinds)}`)
  else printRewinds(rewinds)
  const count = new Set(losses.map(({ name }) => name)).size
  if (!(await confirmChange(`${pluralize(count, 'partition')} will continue without these records`, options))) return
  const failures: string[] = []
  for (const lost of losses) {
    const { name, brokerId, loss } = lost
    // The report is the only reminder, so it stays until the groups are safe.
    const reason = continued.includes(lost) ? await rewindGroups(kafka, lost, rewinds) : null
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
    PARTITION: ({ topic, partition }) => `${topic}-${partition}`,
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
