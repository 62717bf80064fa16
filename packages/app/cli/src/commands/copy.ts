/** `ottla copy`: records from one topic to another, also between clusters. */
import { type Kafka, readRanges } from '@ottla/client'
import type { Command } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../client/cluster.ts'
import { parseRange, RANGE_HELP, resolveRange } from '../client/offset-range.ts'
import { pluralize, print } from '../client/print.ts'
import { Progress } from '../client/progress.ts'
import { withTopicSuggestions } from '../client/suggest.ts'

interface CopyOptions extends ClusterOptions {
  readonly offset: string
  readonly toBrokers?: string
  readonly toConfig?: string
  readonly toProfile?: string
  readonly samePartitions?: boolean
}

export function copy(command: Command): void {
  addClusterOptions(command.description('copies records between topics, preserving keys, headers and timestamps'))
    .argument('<topic>')
    .argument('<to>', 'the target topic, created if it does not exist')
    .option('-o, --offset <range>', RANGE_HELP, ':end')
    .option('--to-brokers <host:port,...>', 'bootstrap brokers of the target cluster')
    .option('--to-config <file>', 'client properties file for the target cluster')
    .option('--to-profile <name>', 'profile of the target cluster')
    .option('--same-partitions', "preserve each record's partition (default: partition by key)")
    .addHelpText(
      'after',
      `
Examples:
  ottla copy orders orders-copy
  ottla copy orders orders -b prod:9092 --to-brokers localhost:9092 -o @-1h:end`,
    )
    .action(async (from: string, to: string, options: CopyOptions) => {
      await withKafka(options, async (source) => {
        const { toBrokers, toConfig, toProfile } = options
        if ((toBrokers ?? toConfig ?? toProfile) === undefined) {
          await run(source, source, from, to, options)
          return
        }
        const target = {
          X: [],
          ...(toBrokers && { brokers: toBrokers }),
          ...(toConfig && { config: toConfig }),
          ...(toProfile && { profile: toProfile }),
        }
        await withKafka(target, async (kafka) => await run(source, kafka, from, to, options))
      })
    })
}

async function run(source: Kafka, target: Kafka, from: string, to: string, options: CopyOptions): Promise<void> {
  const range = parseRange(options.offset, Date.now())
  const ranges = await withTopicSuggestions(source, async () => resolveRange(source.admin(), [from], range))
  const { topics } = target.admin()
  if (!(await topics.list({ internal: true })).some(({ name }) => name === to)) {
    await topics.create({ name: to, partitions: ranges.length })
    print(`created ${to} with ${pluralize(ranges.length, 'partition')}\n`)
  }
  const total = ranges.reduce(
    (sum, range) => sum + (range.to === null ? Number.POSITIVE_INFINITY : range.to - range.from),
    0,
  )
  const progress = new Progress(`${from} -> ${to}`, total)
  const producer = target.producer({ compression: 'lz4' })
  try {
    await readRanges(
      source,
      ranges,
      async (records) => {
        await producer.sendBatch(
          to,
          records.map(({ key, value, headers, timestamp, partition }) => ({
            key,
            value,
            headers,
            timestamp,
            ...(options.samePartitions === true ? { partition } : {}),
          })),
        )
        progress.done += records.length
        return null
      },
      { includesNewPartitions: true, isolationLevel: 'read_committed' },
    )
  } finally {
    progress.end()
  }
  print(`copied ${pluralize(progress.done, 'record')} from ${from} to ${to}\n`)
}
