/** `ottla dlq`: shows dead letters, and redrives them. */

import { maxOf } from '@ottla/base/arrays'
import type { DeadLetter, Kafka, KafkaError, RedriveOptions, RedriveResult } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { type Command, InvalidArgumentError } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { addRegistryOptions, type RegistryOption } from '../connection/registry-options.ts'
import { throwIfIncomplete } from '../exit-codes.ts'
import { type ConfirmOptions, confirmChange } from '../output/confirm.ts'
import {
  addOutputOptions,
  escapeControls,
  formatDuration,
  type OutputOptions,
  pluralize,
  print,
  printNote,
  printRows,
} from '../output/print.ts'
import { withTopicSuggestions } from '../output/suggest.ts'
import { SchemaRecords } from '../records/schema-records.ts'

type Options = ClusterOptions & OutputOptions

const SHOWN_CHARACTERS = 80

export function dlq(command: Command): void {
  command.description('inspects dead letters and redrives them to the group that failed').addHelpText(
    'after',
    `
Examples:
  ottla dlq ls
  ottla dlq show payment.dead
  ottla dlq redrive payment.dead --yes`,
  )
  addLsCommand(command)
  addShowCommand(command)
  addRedriveCommand(command)
}

function addLsCommand(command: Command): void {
  addOutputOptions(
    addClusterOptions(
      command.command('ls').alias('list').description('lists dead letter topics and their pending record counts'),
    ),
  )
    .addHelpText('after', '\nExample:\n  ottla dlq ls -o json')
    .action(async (options: Options) => {
      await withKafka(options, async (kafka) => {
        const { deadLetters } = kafka.admin()
        const rows = []
        const skipped: string[] = []
        for (const topic of await deadLetters.topics()) {
          const all = await deadLetters.summarize(topic).catch((error: KafkaError) => {
            if (error.code !== 'TOPIC_AUTHORIZATION_FAILED') throw error
            skipped.push(`skipped ${topic}: ${error.message}`)
            return null
          })
          if (all === null) continue
          const sum = (field: 'waiting' | 'redriven'): number =>
            all.reduce((total, summary) => total + summary[field], 0)
          const groups = [...new Set(all.flatMap(({ group }) => group ?? []))].sort()
          const newest = all.length === 0 ? null : maxOf(all.map((summary) => summary.newest))
          rows.push({ topic, waiting: sum('waiting'), redriven: sum('redriven'), groups, newest })
        }
        printRows(rows, options.output, {
          TOPIC: (row) => row.topic,
          WAITING: (row) => row.waiting,
          REDRIVEN: (row) => row.redriven,
          GROUPS: (row) => row.groups,
          NEWEST: (row) => ageOf(row.newest),
        })
        throwIfIncomplete(skipped, 4)
      })
    })
}

interface ShowOptions extends Options, RegistryOption {
  readonly group?: string
  readonly all?: boolean
  readonly max: number
}

function addShowCommand(command: Command): void {
  addRegistryOptions(
    addOutputOptions(
      addClusterOptions(command.command('show').description('shows pending dead letters and why they failed')),
    ),
  )
    .argument('<topic>')
    .option('-g, --group <id>', 'filter by consumer group')
    .option('--all', 'include records that were already redriven')
    .option('-n, --max <count>', 'maximum number of records', parsePositiveInt, 100)
    .addHelpText('after', '\nExample:\n  ottla dlq show payment.dead -o json')
    .action(async (topic: string, options: ShowOptions) => {
      await withKafka(options, (kafka) => withTopicSuggestions(kafka, () => show(kafka, topic, options)))
    })
}

async function show(kafka: Kafka, topic: string, options: ShowOptions): Promise<void> {
  const schemas = new SchemaRecords(options, kafka)
  const rows = []
  for await (const letter of kafka.admin().deadLetters.read(topic)) {
    if (letter.isRedriven && options.all !== true) continue
    if (options.group !== undefined && letter.group !== options.group) continue
    if (rows.length === options.max) {
      printNote(`Output is limited to ${pluralize(options.max, 'record')}. Raise --max to see more.`)
      break
    }
    const { partition, offset, timestamp, group, origin, reason, isRedriven } = letter
    rows.push({
      partition,
      offset,
      timestamp,
      group,
      origin,
      reason,
      isRedriven,
      ...(await contentOf(topic, letter, schemas)),
    })
  }
  const truncate = (text: string | null): string | null =>
    options.output === 'table' && text !== null && text.length > SHOWN_CHARACTERS
      ? `${text.slice(0, SHOWN_CHARACTERS)}…`
      : text
  printRows(rows, options.output, {
    RECORD: (row) => `${row.partition}:${row.offset}`,
    AGE: (row) => ageOf(row.timestamp),
    ...(options.all === true ? { STATE: (row) => (row.isRedriven ? 'redriven' : 'waiting') } : {}),
    GROUP: (row) => row.group,
    FROM: (row) => row.origin,
    REASON: (row) => truncate(row.reason),
    KEY: (row) => truncate(row.key),
    VALUE: (row) => truncate(row.value),
  })
}

/** Records with a schema are shown as JSON. */
async function contentOf(
  topic: string,
  letter: DeadLetter,
  schemas: SchemaRecords,
): Promise<{ readonly key: string | null; readonly value: string | null }> {
  const bytes = (part: Uint8Array | null): Buffer | null => part && Buffer.from(part)
  const headers = Object.fromEntries(letter.headers.map(({ key, value }) => [key, bytes(value)]))
  const record = { ...letter, topic, key: bytes(letter.key), value: bytes(letter.value), headers }
  const { key, value } = await schemas.readable({ ...record, leaderEpoch: -1, attempt: 1 })
  return { key: key?.toString() ?? null, value: value?.toString() ?? null }
}

interface RedriveCommandOptions extends ClusterOptions, ConfirmOptions {
  readonly group?: string
  readonly toOriginal?: string
  readonly perSecond?: number
}

function addRedriveCommand(command: Command): void {
  addClusterOptions(
    command.command('redrive').description('redelivers each pending record to the group that failed to process it'),
  )
    .argument('<topic>')
    .option('-g, --group <id>', 'filter by consumer group')
    .option(
      '--to-original <topic>',
      'write the records that came from this topic back to it instead; all its groups receive them again',
    )
    .option('--per-second <records>', 'maximum records per second', parsePositiveInt)
    .option('--dry-run', 'show what would happen without changing anything')
    .option('-y, --yes', 'do not ask for confirmation')
    .addHelpText(
      'after',
      `
The command is safe to rerun: no record is redriven twice. It fails if any records cannot be redriven.

Examples:
  ottla dlq redrive payment.dead --yes
  ottla dlq redrive connect-dlq --to-original orders`,
    )
    .action(async (topic: string, options: RedriveCommandOptions) => {
      await withKafka(options, (kafka) => withTopicSuggestions(kafka, () => redrive(kafka, topic, options)))
    })
}

async function redrive(kafka: Kafka, topic: string, options: RedriveCommandOptions): Promise<void> {
  const { deadLetters } = kafka.admin()
  const { group, toOriginal, perSecond } = options
  const choice: RedriveOptions = {
    ...(group === undefined ? {} : { group }),
    ...(toOriginal === undefined ? {} : { toOriginal }),
    ...(perSecond === undefined ? {} : { perSecond }),
  }
  // The confirmation does not cover the records that fail after the preview.
  const ends = new Map<number, number>()
  const note = ({ partition, offset }: DeadLetter): boolean => {
    ends.set(partition, offset + 1)
    return true
  }
  const isPreviewed = ({ partition, offset }: DeadLetter): boolean => offset < (ends.get(partition) ?? 0)
  let result = await deadLetters.redrive(topic, { ...choice, filter: note, dryRun: true })
  if (result.redriven > 0) {
    if (toOriginal !== undefined) {
      const groups = await deadLetters.groupsOf(toOriginal)
      const names = groups.length === 0 ? 'none are visible to this user' : escapeControls(groups.join(', '))
      print(`All groups of ${toOriginal} get the records again: ${names}\n`)
    }
    const plan = `This redrives ${describeRedrive(result)}`
    if (options.dryRun === true) print(`${plan}\n`)
    if (await confirmChange(plan, options)) {
      result = await deadLetters.redrive(topic, { ...choice, filter: isPreviewed })
      print(`redrove ${describeRedrive(result)}\n`)
    }
  } else if (result.skipped.length === 0) {
    print(`redrove 0 records: no records are pending in ${topic}\n`)
  }
  if (result.skipped.length === 0) return
  const lines = result.skipped.map(
    ({ reason, records }) => `${pluralize(records, 'record')} cannot be redriven. ${escapeControls(reason)}.`,
  )
  const hint =
    toOriginal === undefined ? [`\`ottla dlq redrive ${topic} --to-original TOPIC\` writes to an original topic.`] : []
  throw new CliError([...lines, ...hint].join('\n'))
}

function describeRedrive({ targets }: RedriveResult): string {
  const parts = targets.map(
    ({ topic, group, records }) =>
      `${pluralize(records, 'record')} to ${group === null ? `topic ${topic}` : `group ${group}`}`,
  )
  return parts.join(', ') || '0 records'
}

function ageOf(time: number | null): string | null {
  return time === null ? null : formatDuration(Math.max(0, Date.now() - time))
}

function parsePositiveInt(text: string): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text)
  throw new InvalidArgumentError('The value must be a positive integer.')
}
