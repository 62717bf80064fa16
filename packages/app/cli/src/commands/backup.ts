/** `ottla backup`: backs up a cluster to a bucket or directory, and restores it. */
import {
  BackupError,
  cancelRestore,
  createBackup,
  eraseBackupKeys,
  type KeySummary,
  listBackup,
  listBackupKeys,
  type Observer,
  restoreBackup,
  verifyBackup,
} from '@ottla/backup'
import { type ObjectStore, ObjectStoreError } from '@ottla/base'
import { nodeWorld } from '@ottla/client/internal'
import { CliError } from '@ottla/host/process'
import { checkObjectStore, hasConditionalWrites, openObjectStore } from '@ottla/object-store'
import { personOf } from '@ottla/schema'
import type { Command } from 'commander'
import { type ClusterOptions, withCluster, withKafka } from '../client/cluster.ts'
import { type ConfirmOptions, confirmChange } from '../client/confirm.ts'
import { parseTime } from '../client/offset-position.ts'
import { type Columns, note, type OutputOptions, pluralize, printRows, table, withOutput } from '../client/print.ts'
import { formatCompact, Progress } from '../client/progress.ts'

const URL_HELP = 's3://bucket/prefix, or a folder'
const iso = (ms: number): string => new Date(ms).toISOString()

const KEY_COLUMNS: Columns<KeySummary> = {
  FINGERPRINT: (row) => row.fingerprint,
  STATE: (row) => row.state,
  GENERATION: (row) => row.generation,
  TOPIC: (row) => row.topic,
  NAME: (row) => JSON.stringify(row.name),
}

interface RestoreOptions extends ClusterOptions {
  readonly at?: string
  readonly keyGeneration?: number
  readonly acls: boolean
  readonly retention: boolean
}

const HELP = `
The source is any Kafka. The target of a restore is an empty Ottla cluster. For another server with the interface of
S3, add ?endpoint=https://host to the URL. The credentials are found as in AWS's tools.

Examples:
  ottla backup create s3://backups/prod -b kafka-1:9092
  ottla backup verify s3://backups/prod
  ottla backup restore s3://backups/prod --at 2026-02-14T08:00:00Z -b new-1:9092`

export function backup(command: Command): void {
  command.description('copies of a cluster in a bucket or folder').addHelpText('after', HELP)
  const withUrl = (name: string, description: string): Command =>
    command.command(name).description(description).argument('<url>', URL_HELP)

  withCluster(withUrl('create', 'copies what is new since the last run'))
    .option('--exclude <regex>', 'leaves out the topics whose whole name matches')
    .option('--no-acls', 'leaves out the ACLs')
    .option('--no-note', 'does not write the time of the backup to the topic _ottla_backups')
    .action(async (url: string, options: ClusterOptions & { exclude?: string; acls: boolean; note: boolean }) => {
      const { run, atMs, topics, bytes } = await withStore(url, true, (store, observer) =>
        withKafka(options, (kafka) => createBackup(kafka, store, { ...options, ...observer })),
      )
      note(
        `Run ${run} has ${pluralize(topics, 'topic')} as of ${iso(atMs)}. It has added ${formatCompact(bytes)} bytes.`,
      )
    })

  withCluster(withUrl('restore', 'fills an empty cluster, or goes on with a restore that has stopped'))
    .option('--at <time>', 'the point in time, such as 2026-02-14T08:00:00Z (default: that of the last run)')
    .option('--key-generation <n>', 'restores the encryption keys of this generation, even deleted ones', Number)
    .option('--no-acls', 'leaves out the ACLs')
    .option('--no-retention', 'gives all topics an unlimited retention, so that old records stay')
    .action(async (url: string, options: RestoreOptions) => {
      const targetMs = options.at === undefined ? undefined : parseTime(options.at, Date.now()).getTime()
      const { atMs, topics, wasComplete } = await withStore(url, false, (store, observer) =>
        withKafka(options, (kafka) => restoreBackup(kafka, store, { ...options, atMs: targetMs, ...observer })),
      )
      const what = `${pluralize(topics, 'topic')} as of ${iso(atMs)}`
      note(wasComplete ? `Nothing was changed: an earlier restore has restored ${what}.` : `Restored ${what}.`)
    })

  withUrl('verify', 'reads all objects, and checks their checksums').action(async (url: string) => {
    const { runs, problems } = await withStore(url, false, (store, observer) =>
      verifyBackup(store, nodeWorld({}).clock, observer),
    )
    for (const problem of problems) note(problem)
    if (problems.length > 0)
      throw new CliError(`the backup has ${pluralize(problems.length, 'damaged or missing object')}`)
    note(`The backup is whole: ${pluralize(runs.length, 'run')}, up to ${iso(runs.at(-1)!.atMs)}.`)
  })

  withOutput(withUrl('list', 'shows the runs').alias('ls')).action(async (url: string, { output }: OutputOptions) => {
    printRows(await withStore(url, false, (store) => listBackup(store, nodeWorld({}).clock)), output, {
      RUN: (row) => row.run,
      TIME: (row) => iso(row.atMs),
      TOPICS: (row) => row.topics,
      'NEW OBJECTS': (row) => row.objects,
      'NEW BYTES': (row) => row.bytes,
      WARNINGS: (row) => row.warnings.length,
    })
  })

  addKeyCommands(withUrl)

  withCluster(command.command('cancel').description('deletes the topics of a restore that is not complete')).action(
    async (options: ClusterOptions) => {
      const names = await withKafka(options, cancelRestore).catch(asCliError)
      note(names.length === 0 ? 'No restore is unfinished.' : `Deleted ${pluralize(names.length, 'topic')}.`)
    },
  )
}

function addKeyCommands(withUrl: (name: string, description: string) => Command): void {
  withOutput(withUrl('keys', 'lists the encryption keys, without their material'))
    .option('--person <id>', 'lists only the keys of this person')
    .action(async (url: string, { person, output }: OutputOptions & { person?: string }) => {
      const keys = await withStore(url, false, (store) => listBackupKeys(store, nodeWorld({})))
      const hash = person === undefined ? undefined : personOf(person)
      printRows(
        keys.filter(({ name }) => hash === undefined || name['person'] === hash),
        output,
        KEY_COLUMNS,
      )
    })

  withUrl('erase-key', 'permanently removes encryption keys from the backup')
    .argument('<fingerprints...>', 'as listed by `ottla backup keys`')
    .option('--dry-run', 'only show what would happen')
    .option('-y, --yes', 'do not ask')
    .action((url: string, fingerprints: string[], options: ConfirmOptions) =>
      withStore(url, options.dryRun !== true, async (store) => {
        const world = nodeWorld({})
        const keys = (await listBackupKeys(store, world)).filter((key) => fingerprints.includes(key.fingerprint))
        note(table(keys, KEY_COLUMNS))
        if (!(await confirmChange('Without another copy of these keys, their records can never be decrypted', options)))
          return
        await eraseBackupKeys(store, world, fingerprints)
        note(`Erased ${pluralize(keys.length, 'key')}.`)
      }),
    )
}

/** Checks the store before any other work, and shows progress and warnings. */
export async function withStore<T>(
  url: string,
  write: boolean,
  work: (store: ObjectStore, observer: Observer) => Promise<T>,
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
  const onWarning = (text: string): void => note(`Warning: ${text}.`)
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
