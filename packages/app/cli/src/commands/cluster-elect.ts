/** `ottla cluster elect-unclean`: gives partitions a leader again if all their in-sync replicas are lost. */
import { type Kafka, partial } from '@ottla/client'
import { requireAllTopicsVisible } from '@ottla/client/moves'
import { CliError } from '@ottla/host/process'
import { checkHealth } from '@ottla/platform'
import type { Command } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { type ConfirmOptions, confirmChange } from '../output/confirm.ts'
import { pluralize, print, printNote } from '../output/print.ts'

export function addElectUncleanCommand(command: Command): void {
  addClusterOptions(
    command.command('elect-unclean').description('elects any live replica as leader of each leaderless partition'),
  )
    .option('--dry-run', 'list the affected partitions without electing leaders')
    .option('-y, --yes', 'do not ask for confirmation')
    .addHelpText('after', '\nExample:\n  ottla cluster elect-unclean --dry-run')
    .action(async (options: ClusterOptions & ConfirmOptions) => {
      await withKafka(options, async (kafka) => await electUnclean(kafka, options))
    })
}

async function electUnclean(kafka: Kafka, options: ConfirmOptions): Promise<void> {
  const admin = kafka.admin()
  // A dead broker remains the leader of its partitions until it is fenced.
  const silent = (await checkHealth(kafka.engine, admin)).find(({ problem }) => problem === 'no response')
  if (silent !== undefined) {
    throw new CliError(
      `cannot elect leaders: ${silent.subject} is not responding, and is not fenced yet. Try again in a few seconds`,
    )
  }
  const offline = (await admin.topics.list({ internal: true })).flatMap(({ name: topic, partitions }) =>
    partitions.filter(({ leader }) => leader < 0).map(({ index, replicas }) => ({ topic, partition: index, replicas })),
  )
  if (offline.length === 0) {
    await requireAllTopicsVisible(admin, 'verify that every partition has a leader')
    printNote('Every partition has a leader. Nothing was changed.')
    return
  }
  const running = new Set((await admin.cluster.describe()).brokers.flatMap(({ id, isFenced }) => (isFenced ? [] : id)))
  const absent = [...new Set(offline.flatMap(({ replicas }) => replicas))].filter((id) => !running.has(id))
  for (const { topic, partition, replicas } of offline) print(`${topic}-${partition}  replicas ${replicas.join(',')}\n`)
  print(`After a crash or a quorum recovery, the running replica with the newest records becomes the leader, otherwise the first one.
An empty replica is chosen only as a last resort. Records that the new leader lacks are lost.\n`)
  if (absent.length > 0) {
    print(`These brokers are not running, and may hold more records: ${absent.sort((a, b) => a - b).join(', ')}.
First start each one that has any surviving log directory. Format its replaced disks with --ignore-formatted.\n`)
  }
  if (!(await confirmChange(`${pluralize(offline.length, 'partition')} will get a leader`, options))) return
  const { failed } = await partial(admin.replicas.electLeaders('unclean', offline))
  if (failed.size > 0) {
    for (const { topic, partition } of offline) {
      const error = failed.get(`${topic}-${partition}`)
      print(`${topic}-${partition}  ${error === undefined ? 'has a leader' : `failed: ${error.message}`}\n`)
    }
    throw new CliError(`the election failed for ${failed.size} of ${pluralize(offline.length, 'partition')}`)
  }
  printNote('Every listed partition has a leader.')
}
