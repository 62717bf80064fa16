/** `ottla mirror reverse`. */

import { open, rm } from 'node:fs/promises'
import { pushAll } from '@ottla/base/arrays'
import { isKeyTopic } from '@ottla/base/system-topics'
import { type Kafka, readRanges } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { applicationsAmong, beginReverse, Mirrors, planReverse, type ReversePlan } from '@ottla/platform'
import type { Command } from 'commander'
import { resolveCluster, withKafka } from '../connection/cluster.ts'
import { type ConfirmOptions, confirmChange } from '../output/confirm.ts'
import { escapeControls, pluralize, print, printNote, printRows } from '../output/print.ts'
import { recordToJson } from '../records/record-json.ts'
import { addSourceOptions, mirrorSubcommand, type SourceOptions, withSourceKafka } from './common.ts'
import { findRunningApplications, withApplicationsStopped } from './reverse-applications.ts'
import { printDependentState } from './reverse-report.ts'
import { addConnectionOptions, changesOf } from './settings.ts'

interface ReverseOptions extends SourceOptions, ConfirmOptions {
  readonly from?: string
  readonly save?: string
}

type DivergentRanges = ReversePlan['extra']

const SHOWN_RECORDS = 10
const SHOWN_CHARACTERS = 200

export function addReverseCommand(command: Command): void {
  const reverse = mirrorSubcommand(
    command,
    'reverse',
    'makes the old source a mirror of this cluster after a switchover',
    ' --save only-old.jsonl',
  )
  addConnectionOptions(
    addSourceOptions(reverse),
    "this cluster's brokers as reachable from the old source (default: -b)",
  )
    .option('--save <file>', 'first save the records that exist only on the old source, for `ottla produce --json`')
    .option('--dry-run', 'only list what would be lost, changed or left behind')
    .option('-y, --yes', 'do not ask for confirmation')
    .action(async (name: string, options: ReverseOptions) => {
      const from = ((await resolveCluster(options)).options.brokers as readonly string[]).join(',')
      const connection = Object.entries(changesOf(options)).filter(([, value]) => value !== null)
      await withKafka(options, async (current) => {
        await withSourceKafka(await new Mirrors(current).describe(name), options, async (oldSource) => {
          const planned = await planReverse(current, oldSource, name)
          const applications = await findRunningApplications(oldSource, planned)
          const groups = planned.groups.map((group) =>
            applications.includes(group.groupId) ? { ...group, hasMembers: false } : group,
          )
          const plan = { ...planned, groups }
          await printDivergentRecords(oldSource, plan.extra)
          await printDependentState(oldSource, plan, applications)
          if (options.save === undefined && options.dryRun !== true) checkNoKeys(plan.extra)
          const loss = plan.extra.length === 0 ? '' : ', and removes the records above from it'
          if (
            !(await confirmChange(
              `This makes ${pluralize(plan.topicStates.size, 'topic')} of the old source read-only${loss}`,
              options,
            ))
          ) {
            return
          }
          const begin = (latest: ReversePlan) =>
            beginReverse(oldSource, name, latest, { from, ...Object.fromEntries(connection) })
          const stopAndBegin = () => withApplicationsStopped(oldSource, applications, () => begin(plan))
          if (options.save === undefined) {
            checkUnchanged(name, plan.extra, await stopAndBegin())
          } else {
            await beginAndSave(oldSource, options.save, async () => {
              await stopAndBegin()
              // Queries write and purge their topics until they are stopped, and an aborted transaction adds markers.
              const latest = await planReverse(current, oldSource, name)
              return { ...latest, extra: await begin(latest) }
            })
          }
          await new Mirrors(oldSource).resume(name)
          print(`the old source now has the mirror ${name} of this cluster\n`)
          printNote(`\`ottla mirror status ${name} -b OLD-SOURCE\` shows its progress.`)
        })
      })
    })
}

/** Topics are mirrored independently, so records that were copied may depend on a key that was not. */
function checkNoKeys(extra: DivergentRanges): void {
  const keys = extra.find(({ topic }) => isKeyTopic(topic))
  if (keys === undefined) return
  throw new CliError(
    `cannot reverse the mirror: the old source may hold the only copy of encryption keys in ${keys.topic}. Add --save FILE. Nothing was changed`,
    { exitCode: 2 },
  )
}

/** Without a file, only the records that the user has seen may be removed. */
function checkUnchanged(name: string, planned: DivergentRanges, actual: DivergentRanges): void {
  // Holds and progress reports are not the user's records.
  const keyOf = (extra: DivergentRanges): string =>
    JSON.stringify(extra.filter(({ topic }) => applicationsAmong([topic]).length === 0))
  if (keyOf(actual) === keyOf(planned)) return
  const next = `Its topics are read-only now, and nothing was removed. Run \`ottla mirror reverse ${name}\` again`
  throw new CliError(
    `cannot reverse the mirror: the old source has received more records since the reversal was planned. ${next}`,
  )
}

/** `begin` makes the old source read-only, and resolves to the plan from then on. */
async function beginAndSave(oldSource: Kafka, path: string, begin: () => Promise<ReversePlan>): Promise<void> {
  // An earlier file may be the only copy of earlier records.
  await using file = await open(path, 'wx', 0o600).catch((error: NodeJS.ErrnoException) => {
    throw new CliError(`cannot create ${path} (${error.code}). Nothing was changed`, { exitCode: 2 })
  })
  const plan = await begin().catch(async (error: unknown) => {
    // The empty file would block the next attempt.
    await file.close()
    await rm(path)
    throw error
  })
  let count = 0
  // One call reads at most one range of each partition.
  for (const ranges of [...plan.aborted.map((range) => [range]), plan.extra]) {
    // An open transaction would hide all later records, so the file also has the records of aborted transactions.
    await readRanges(
      oldSource,
      ranges,
      async (records) => {
        await file.appendFile(records.map(recordToJson).join(''))
        count += records.length
        return null
      },
      { isolationLevel: 'read_uncommitted' },
    )
  }
  await file.sync()
  print(`saved ${pluralize(count, 'record')} to ${path}\n`)
}

async function printDivergentRecords(oldSource: Kafka, extra: DivergentRanges): Promise<void> {
  if (extra.length === 0) return print('The old source has no records that this cluster lacks.\n')
  print('Only the old source has these offsets:\n\n')
  printRows(extra, 'table', {
    TOPIC: (row) => row.topic,
    PARTITION: (row) => row.partition,
    FIRST: (row) => row.from,
    LAST: (row) => row.to - 1,
    COUNT: (row) => row.to - row.from,
  })
  const lines: string[] = []
  await readRanges(
    oldSource,
    extra,
    async (records) => {
      pushAll(
        lines,
        records.slice(0, SHOWN_RECORDS).map((record) => recordToJson(record).trim().slice(0, SHOWN_CHARACTERS)),
      )
      return lines.length >= SHOWN_RECORDS ? records.at(-1)! : null
    },
    { isolationLevel: 'read_uncommitted' },
  )
  if (lines.length > 0) print(`\nThe first records:\n${lines.slice(0, SHOWN_RECORDS).map(escapeControls).join('\n')}\n`)
}
