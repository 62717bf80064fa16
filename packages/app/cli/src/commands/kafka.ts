/** `ottla kafka`: the command line tools of Apache Kafka, with their options and their output. */

import { CliError, VERSION } from '@ottla/host/process'
import type { Command } from 'commander'
import { ToolOptions } from '../kafka-tools/options.ts'
import type { Tool } from '../kafka-tools/tool.ts'

const TOOLS: Readonly<Record<string, () => Promise<Tool>>> = {
  topics: async () => (await import('../kafka-tools/topics.ts')).topics,
  configs: async () => (await import('../kafka-tools/configs.ts')).configs,
  'consumer-groups': async () => (await import('../kafka-tools/consumer-groups.ts')).consumerGroups,
  'console-producer': async () => (await import('../kafka-tools/console-producer.ts')).consoleProducer,
  'console-consumer': async () => (await import('../kafka-tools/console-consumer.ts')).consoleConsumer,
  'broker-api-versions': async () => (await import('../kafka-tools/broker-api-versions.ts')).brokerApiVersions,
  acls: async () => (await import('../kafka-tools/acls.ts')).acls,
  cluster: async () => (await import('../kafka-tools/cluster.ts')).cluster,
  'get-offsets': async () => (await import('../kafka-tools/get-offsets.ts')).getOffsets,
  'metadata-quorum': async () => (await import('../kafka-tools/metadata-quorum.ts')).metadataQuorum,
  'reassign-partitions': async () => (await import('../kafka-tools/reassign-partitions.ts')).reassignPartitions,
}

export function kafka(command: Command): void {
  command
    .description("runs replacements for Apache Kafka's kafka-*.sh scripts")
    .argument('<tool>', Object.keys(TOOLS).join(', '))
    .argument('[options...]', 'options to pass to the tool')
    .allowUnknownOption()
    .passThroughOptions()
    .addHelpText(
      'after',
      '\nExample:\n  ottla kafka topics --bootstrap-server localhost:9092 --describe --topic orders',
    )
    .action(async (name: string, args: string[]) => {
      const load = TOOLS[name]
      if (load === undefined) {
        command.error(`error: unknown tool ${name}. Available tools: ${Object.keys(TOOLS).join(', ')}`)
      }
      const tool = await load()
      if (args.some((argument) => argument === '--help' || argument === '-h')) {
        const options = [
          ...(tool.commands ?? []).map((word) => `  ${word}`),
          ...tool.flags.map((flag) => `  --${flag}`),
          ...tool.values.map((value) => `  --${value} <value>`),
        ]
        process.stdout.write(`kafka-${name}: ${tool.description}\n\nOptions:\n${options.sort().join('\n')}\n`)
        return
      }
      if (args.includes('--version')) {
        process.stdout.write(`${VERSION}\n`)
        return
      }
      try {
        await tool.run(new ToolOptions(args, tool))
      } catch (error) {
        // The tools of Apache Kafka have only one exit code for errors.
        const isExpected = error instanceof Error && ['CliError', 'KafkaError'].includes(error.name)
        throw isExpected ? new CliError(error.message, { cause: error }) : error
      }
    })
}
