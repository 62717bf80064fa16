/** `ottla backup`: backs up a cluster to a bucket or directory, and restores it. */

import {
  BackupError,
  cancelRestore,
  createBackup,
  eraseBackupKeys,
  type KeySummary,
  listBackup,
  listBackupKeys,
  type ProgressObserver,
  type PrunePlan,
  pruneBackup,
  restoreBackup,
  restoreTopic,
  verifyBackup,
} from '@ottla/backup'
import { type ObjectStore, ObjectStoreError, parseDuration, parseSize } from '@ottla/base'
import { CliError } from '@ottla/host/process'
import { NodeClock, nodeCryptography } from '@ottla/io-node'
import { checkObjectStore, hasConditionalWrites, openObjectStore } from '@ottla/object-store'
import { hashPersonId } from '@ottla/schema'
import type { Command } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { UNHEALTHY_EXIT_CODE } from '../exit-codes.ts'
import { withUsageErrors } from '../input/key-values.ts'
import { parseTime } from '../input/offset-position.ts'
import { type ConfirmOptions, confirmChange } from '../output/confirm.ts'
import {
  addOutputOptions,
  type Columns,
  formatTable,
  type OutputOptions,
  pluralize,
  printNote,
  printRows,
} from '../output/print.ts'
import { formatCompact, Progress } from '../output/progress.ts'

const URL_HELP = 's3://bucket/prefix, or a directory'
const formatIsoTime = (ms: number): string => new Date(ms).toISOString()

const KEY_COLUMNS: Columns<KeySummary> = {
  FINGERPRINT: (row) => row.fingerprint,
  STATE: (row) => row.state,
  GENERATION: (row) => row.generation,
  TOPIC: (row) => row.topic,
  NAME: (row) => JSON.stringify(row.name),
}

const THROTTLE_OPTION = ['--throttle <size>', 'maximum bytes per second, such as 50MB', parseRate] as const
const NO_SETTINGS_OPTION = ['--no-settings', 'skip client quotas, group configs and the user check'] as const

interface TransferOptions extends ClusterOptions {
  readonly throttle?: number
  readonly acls: boolean
  readonly settings: boolean
}

interface RestoreOptions extends TransferOptions {
  readonly at?: string
  readonly exact?: boolean
  readonly allowInexact?: boolean
  readonly keyGeneration?: number
  readonly retention: boolean
  readonly topic?: string
  readonly as?: string
  readonly schemasTopic?: string
  readonly schemaCheck: boolean
}

const HELP = `
You can back up any Kafka cluster. A restore requires an Ottla cluster, which must be empty unless you use --topic.
For an S3-compatible server, add ?endpoint=https://host to the URL. Credentials are resolved as in the AWS tools.
Exit code 10 means that the command finished, but something is missing or could not be checked.

Examples:
  ottla backup create s3://backups/prod -b kafka-1:9092
  ottla backup verify s3://backups/prod
  ottla backup prune s3://backups/prod --keep-within 30d --dry-run
  ottla backup restore s3://backups/prod --at 2026-02-14T08:00:00Z -b new-1:9092
  ottla backup restore s3://backups/prod --topic orders --as orders-restored -b kafka-1:9092`

export function backup(command: Command): void {
  command.description('creates, verifies and restores backups').addHelpText('after', HELP)
  const withUrl = (name: string, description: string): Command =>
    command.command(name).description(description).argument('<url>', URL_HELP)

  addClusterOptions(withUrl('create', 'backs up everything that is new since the last run'))
    .option('--exclude <regex>', 'skip topics whose full name matches')
    .option(...THROTTLE_OPTION)
    .option('--no-acls', 'skip ACLs')
    .option(...NO_SETTINGS_OPTION)
    .option('--allow-hidden-topics', 'count the run as complete even if ACLs hide topics from this user')
    .option('--no-note', 'do not record the backup time in the _ottla_backups topic')
    .action(create)

  addClusterOptions(withUrl('restore', 'restores a cluster or one topic, or resumes an interrupted restore'))
    .option('--at <time>', 'the point in time to restore, such as 2026-02-14T08:00:00Z (default: the last run)')
    .option('--exact', 'refuse to restore if the backup may be missing records from that time')
    .option('--allow-inexact', 'exit with 0 even if a time between two runs may not be restored exactly')
    .option('--topic <name>', 'restore only this topic; the cluster may be in use')
    .option('--as <name>', 'with --topic: the name of the restored topic')
    .option('--allow-reprocessing', 'with --topic: restore it even if consumers may process its records again')
    .option('--schemas-topic <name>', "with --topic: the Schema Registry's topic (default: _schemas)")
    .option('--no-schema-check', 'with --topic: do not check schema ids against the cluster')
    .option('--key-generation <n>', 'restore this generation of encryption keys, including deleted keys', Number)
    .option(...THROTTLE_OPTION)
    .option('--no-acls', 'skip ACLs')
    .option(...NO_SETTINGS_OPTION)
    .option('--no-retention', 'set unlimited retention on all topics, so that old records are kept')
    .option('--allow-expired', "restore records even if they are older than their topic's retention")
    .action(restore)

  withUrl('verify', 'reads every object and verifies its checksum')
    .option(...THROTTLE_OPTION)
    .action(verify)

  withUrl('prune', 'deletes old runs and the records that no other run needs')
    .option('--keep-last <n>', 'keep this many of the most recent runs', Number)
    .option('--keep-within <duration>', 'keep this period before the last run restorable, such as 30d')
    .option('--no-verify', 'check only the sizes of retained objects instead of reading them')
    .option(...THROTTLE_OPTION)
    .option('--dry-run', 'show what would happen without changing anything')
    .option('-y, --yes', 'do not ask for confirmation')
    .action(prune)

  addOutputOptions(withUrl('list', 'lists backup runs').alias('ls')).action(
    async (url: string, { output }: OutputOptions) => {
      printRows(await withStore(url, false, (store) => listBackup(store, new NodeClock())), output, {
        RUN: (row) => row.run,
        TIME: (row) => formatIsoTime(row.atMs),
        TOPICS: (row) => row.topics,
        'NEW OBJECTS': (row) => row.objects,
        'NEW BYTES': (row) => row.bytes,
        STATUS: (row) => (row.problems.length === 0 ? 'complete' : 'incomplete'),
        WARNINGS: (row) => row.warnings.length,
      })
    },
  )

  addKeyCommands(withUrl)

  addClusterOptions(command.command('cancel').description('deletes the topics of an incomplete restore'))
    .option('--topic <name>', 'cancel only the restore into this topic')
    .action(async (options: ClusterOptions & { topic?: string }) => {
      const names = await withKafka(options, (kafka) => cancelRestore(kafka, options.topic)).catch(asCliError)
      printNote(
        names.length === 0 ? 'No unfinished restore was found.' : `Deleted ${pluralize(names.length, 'topic')}.`,
      )
    })
}

async function create(url: string, options: TransferOptions & { exclude?: string; note: boolean }): Promise<void> {
  const { run, atMs, topics, bytes, problems } = await withStore(url, true, (store, observer) =>
    withKafka(options, (kafka) =>
      createBackup(kafka, store, kafka.engine.world, { ...options, bytesPerSecond: options.throttle, ...observer }),
    ),
  )
  printNote(
    `Run ${run} contains ${pluralize(topics, 'topic')} as of ${formatIsoTime(atMs)}. It added ${formatCompact(bytes)} bytes.`,
  )
  failIfIncomplete(`run ${run} is stored, but incomplete`, problems)
}

async function restore(url: string, options: RestoreOptions): Promise<void> {
  const { topic } = options
  if (topic === undefined && (options.as !== undefined || options.schemasTopic !== undefined || !options.schemaCheck)) {
    throw new CliError('--as, --schemas-topic and --no-schema-check require --topic', { exitCode: 2 })
  }
  if (topic !== undefined && options.keyGeneration !== undefined) {
    throw new CliError('--topic restores no encryption keys, so it cannot be used with --key-generation', {
      exitCode: 2,
    })
  }
  const atMs = options.at === undefined ? undefined : parseTime(options.at, Date.now()).getTime()
  const result = await withStore(url, false, (store, observer) => {
    const common = { ...options, atMs, bytesPerSecond: options.throttle, ...observer }
    return withKafka(options, (kafka) =>
      topic === undefined
        ? restoreBackup(kafka, store, kafka.engine.world, common)
        : restoreTopic(kafka, store, kafka.engine.world, { ...common, topic }),
    )
  })
  if (result.stoppedSinks.length > 0) {
    printNote(`These sink connectors are stopped: ${result.stoppedSinks.join(', ')}.`)
    printNote(
      'Their destinations may hold the only copy of newer records. Save those or choose a new destination, then run: ottla connect resume NAME',
    )
  }
  const what = `${pluralize(result.topics, 'topic')} as of ${formatIsoTime(result.atMs)}`
  failIfIncomplete(`the restore of ${what} has finished, but is incomplete`, result.problems)
  if (options.allowInexact !== true) {
    failIfIncomplete(`the restore of ${what} has finished, but may not be exact`, result.uncertainties)
  }
  if (result.wasComplete) {
    printNote(`Nothing was changed: an earlier run already restored ${what}.`)
  } else {
    printNote(`Restored ${what}.`)
  }
}

async function verify(url: string, { throttle }: { throttle?: number }): Promise<void> {
  const { runs, problems } = await withStore(url, false, (store, observer) =>
    verifyBackup(store, new NodeClock(), { bytesPerSecond: throttle, ...observer }),
  )
  for (const problem of problems) printNote(problem)
  if (problems.length > 0) {
    throw new CliError(`the backup has ${pluralize(problems.length, 'damaged or missing object')}`)
  }
  const last = runs.at(-1)!
  const incomplete = runs.slice(0, -1).filter((run) => run.problems.length > 0)
  for (const run of incomplete) printNote(`Warning: run ${run.run} is incomplete: ${run.problems.join('; ')}.`)
  failIfIncomplete('all objects are intact, but the last run is incomplete', last.problems)
  const verdict =
    incomplete.length === 0 ? 'The backup is intact' : 'All objects are intact, and the last run is complete'
  printNote(`${verdict}: ${pluralize(runs.length, 'run')}, up to ${formatIsoTime(last.atMs)}.`)
}

async function prune(
  url: string,
  options: ConfirmOptions & { keepLast?: number; keepWithin?: string; verify: boolean; throttle?: number },
): Promise<void> {
  const { keepLast, keepWithin, dryRun = false } = options
  const keepWithinMs = keepWithin === undefined ? undefined : withUsageErrors(() => parseDuration(keepWithin))
  const confirm = ({ runs, objects, bytes, earliestMs, expiredTopics }: PrunePlan): Promise<boolean> => {
    printNote(
      `To delete: ${pluralize(runs, 'run')}, ${pluralize(objects, 'object')}, ${formatCompact(bytes)} bytes. The oldest remaining run is from ${formatIsoTime(earliestMs)}.`,
    )
    if (expiredTopics.length > 0) {
      printNote(
        `This includes the last copy of these deleted, recreated or excluded topics: ${expiredTopics.join(', ')}.`,
      )
    }
    return confirmChange('Earlier times can no longer be restored', options)
  }
  const { runs, objects } = await withStore(url, !dryRun, (store, observer) =>
    pruneBackup(store, new NodeClock(), {
      keepLast,
      keepWithinMs,
      verify: options.verify,
      bytesPerSecond: options.throttle,
      confirm,
      ...observer,
    }),
  )
  if (objects === 0) printNote('Nothing to prune.')
  else if (!dryRun) printNote(`Pruned ${pluralize(runs, 'run')}.`)
}

function failIfIncomplete(summary: string, problems: readonly string[]): void {
  if (problems.length > 0) {
    throw new CliError([`${summary}:`, ...problems].join('\n  '), { exitCode: UNHEALTHY_EXIT_CODE })
  }
}

function parseRate(text: string): number {
  const bytesPerSecond = withUsageErrors(() => parseSize(text.replace(/\/s$/, '')))
  if (bytesPerSecond > 0) return bytesPerSecond
  throw new CliError('--throttle must be greater than 0', { exitCode: 2 })
}

function addKeyCommands(withUrl: (name: string, description: string) => Command): void {
  addOutputOptions(withUrl('keys', 'lists encryption keys without revealing key material'))
    .option('--person <id>', "list only this person's keys")
    .action(async (url: string, { person, output }: OutputOptions & { person?: string }) => {
      const keys = await withStore(url, false, (store) =>
        listBackupKeys(store, { clock: new NodeClock(), cryptography: nodeCryptography }),
      )
      const hash = person === undefined ? undefined : hashPersonId(person)
      printRows(
        keys.filter(({ name }) => hash === undefined || name['person'] === hash),
        output,
        KEY_COLUMNS,
      )
    })

  withUrl('erase-key', 'permanently removes encryption keys from the backup')
    .argument('<fingerprints...>', 'as listed by `ottla backup keys`')
    .option('--dry-run', 'show what would happen without changing anything')
    .option('-y, --yes', 'do not ask for confirmation')
    .action((url: string, fingerprints: string[], options: ConfirmOptions) =>
      withStore(url, options.dryRun !== true, async (store) => {
        const world = { clock: new NodeClock(), cryptography: nodeCryptography }
        const keys = (await listBackupKeys(store, world)).filter((key) => fingerprints.includes(key.fingerprint))
        printNote(formatTable(keys, KEY_COLUMNS))
        if (
          !(await confirmChange('Without another copy of these keys, their records can never be decrypted', options))
        ) {
          return
        }
        await eraseBackupKeys(store, world, fingerprints)
        printNote(`Erased ${pluralize(keys.length, 'key')}.`)
      }),
    )
}

/** Checks the store before any other work, and shows progress and warnings. */
export async function withStore<T>(
  url: string,
  write: boolean,
  work: (store: ObjectStore, observer: ProgressObserver) => Promise<T>,
): Promise<T> {
  const store = await openObjectStore(url).catch(asCliError)
  let progress: Progress | undefined
  const onProgress = (step: string, done: number, total: number): void => {
    if (done === 0) {
      progress?.end()
      progress = new Progress(step, total)
    }
    progress!.done = done
  }
  const onWarning = (text: string): void => printNote(`Warning: ${text}.`)
  try {
    await checkObjectStore(store, { write })
    if (write && !(await hasConditionalWrites(store))) {
      onWarning(
        `${store.url} ignores conditional writes. Never let runs or erasures overlap: that can lose records and keys, or undo an erasure`,
      )
    }
    return await work(store, { onProgress, onWarning })
  } catch (error) {
    return asCliError(error)
  } finally {
    progress?.end()
    store.close()
  }
}

function asCliError(error: unknown): never {
  throw error instanceof BackupError || error instanceof ObjectStoreError ? new CliError(error.message) : error
}
