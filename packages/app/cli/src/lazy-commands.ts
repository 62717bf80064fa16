/**
 * Commands that are defined in their own files, which are loaded only when the command runs. Most of them talk to a
 * cluster.
 */
import { CliError } from '@ottla/host/process'
import { Command } from 'commander'
import { addScriptHints } from './script-hints.ts'

interface LazyCommand {
  readonly name: string
  readonly description: string
  /** Omits the command from the help. */
  readonly hidden?: boolean
  /** Adds options, arguments and subcommands to an empty command. */
  readonly define: () => Promise<(command: Command) => void>
}

type Group = 'Common commands' | 'Applications' | 'Operations' | 'Security' | 'Servers' | 'Tools'

/** By their headings in the help. */
const GROUPS: Readonly<Record<Group, readonly LazyCommand[]>> = {
  'Common commands': [
    {
      name: 'topic',
      description: 'lists, creates, configures and deletes topics',
      define: async () => (await import('./commands/topic.ts')).topic,
    },
    {
      name: 'produce',
      description: 'sends a CSV, JSON, Parquet, Avro or text file, or standard input, to a topic',
      define: async () => (await import('./commands/produce.ts')).produce,
    },
    {
      name: 'consume',
      description: 'prints the records of topics',
      define: async () => (await import('./commands/consume.ts')).consume,
    },
    {
      name: 'group',
      description: 'shows consumer groups and their lag, and resets offsets',
      define: async () => (await import('./commands/group.ts')).group,
    },
    {
      name: 'sql',
      description: 'queries topics with SQL',
      define: async () => (await import('./commands/sql.ts')).sql,
    },
    {
      name: 'console',
      description: 'serves the web console for any cluster',
      define: async () => (await import('./commands/console.ts')).webConsole,
    },
    {
      name: 'profile',
      description: 'saves connection settings under a name',
      define: async () => (await import('./commands/profile.ts')).profile,
    },
  ],
  Applications: [
    {
      name: 'init',
      description: 'creates a project file, ottla.yaml',
      define: async () => (await import('./commands/init.ts')).init,
    },
    {
      name: 'apply',
      description: 'applies the project file to a cluster',
      define: async () => (await import('./commands/apply.ts')).apply,
    },
    {
      name: 'schema',
      description: 'manages schemas and data contracts',
      define: async () => (await import('./commands/schema.ts')).schema,
    },
    {
      name: 'connect',
      description: 'runs Kafka Connect and manages connectors',
      define: async () => (await import('./commands/connect.ts')).connect,
    },
    {
      name: 'dlq',
      description: 'inspects and redrives dead letters',
      define: async () => (await import('./commands/dlq.ts')).dlq,
    },
    {
      name: 'streams',
      description: 'resets a Streams application',
      define: async () => (await import('./commands/streams.ts')).streams,
    },
    {
      name: 'copy',
      description: 'copies records between topics or clusters',
      define: async () => (await import('./commands/copy.ts')).copy,
    },
    {
      name: 'asyncapi',
      description: 'exports topics and their contracts as AsyncAPI 3',
      define: async () => (await import('./commands/asyncapi.ts')).asyncapi,
    },
  ],
  Operations: [
    {
      name: 'cluster',
      description: 'checks health, manages controllers and reassigns partitions',
      define: async () => (await import('./commands/cluster.ts')).cluster,
    },
    {
      name: 'config',
      description: 'shows and changes topic, broker and group configs',
      define: async () => (await import('./commands/config.ts')).config,
    },
    {
      name: 'watch',
      description: 'prints alerts, and optionally sends them to a webhook',
      define: async () => (await import('./commands/watch.ts')).watch,
    },
    {
      name: 'txn',
      description: 'lists transactions and aborts hanging ones',
      define: async () => (await import('./commands/txn.ts')).txn,
    },
    {
      name: 'backup',
      description: 'creates, verifies and restores backups',
      define: async () => (await import('./commands/backup.ts')).backup,
    },
    {
      name: 'mirror',
      description: 'replicates topics from another cluster, preserving offsets',
      define: async () => (await import('./commands/mirror.ts')).mirror,
    },
    {
      name: 'perf',
      description: 'measures throughput and latency',
      define: async () => (await import('./commands/perf.ts')).perf,
    },
  ],
  Security: [
    {
      name: 'user',
      description: 'manages SCRAM users and their passwords',
      define: async () => (await import('./commands/user.ts')).user,
    },
    {
      name: 'acl',
      description: 'grants and revokes permissions',
      define: async () => (await import('./commands/acl.ts')).acl,
    },
    {
      name: 'quota',
      description: 'sets quotas for users, client ids and IP addresses',
      define: async () => (await import('./commands/quota.ts')).quota,
    },
    {
      name: 'audit',
      description: 'shows who produced and consumed which records',
      define: async () => (await import('./commands/audit.ts')).audit,
    },
    {
      name: 'erase',
      description: "erases a person's data, and reports remaining copies",
      define: async () => (await import('./commands/erase.ts')).erase,
    },
    {
      name: 'secure',
      description: 'sets up a new cluster with TLS, passwords and ACLs',
      define: async () => (await import('./commands/secure.ts')).secure,
    },
  ],
  Servers: [
    {
      name: 'registry',
      description: 'runs a Schema Registry',
      define: async () => (await import('./commands/registry.ts')).registry,
    },
    {
      name: 'gateway',
      description: 'runs the REST, server-sent events and MQTT gateway',
      define: async () => (await import('./commands/gateway.ts')).gateway,
    },
    {
      name: 'mirror-maker',
      description: 'runs the replication flows of a MirrorMaker 2 configuration',
      define: async () => (await import('./commands/mirror-maker.ts')).mirrorMaker,
    },
    {
      name: 'mcp',
      description: 'runs a Model Context Protocol server for AI agents',
      define: async () => (await import('./commands/mcp.ts')).mcp,
    },
  ],
  Tools: [
    {
      name: 'kafka',
      description: "runs replacements for Apache Kafka's kafka-*.sh scripts",
      define: async () => (await import('./commands/kafka.ts')).kafka,
    },
    {
      name: 'completion',
      description: 'prints a shell completion script',
      define: async () => (await import('./commands/completion.ts')).completion,
    },
    {
      name: 'container',
      description: 'runs the startup steps of the container image',
      hidden: true,
      define: async () => (await import('./commands/container.ts')).container,
    },
    {
      name: 'supervised-broker',
      description: 'runs one of the brokers of `ottla start --brokers`',
      hidden: true,
      define: async () => (await import('./machine/supervised-broker.ts')).supervisedBroker,
    },
  ],
}

export const lazyCommands: readonly LazyCommand[] = Object.values(GROUPS).flat()

/** Loads the complete command, for running it, for its help, and for the completion. */
export async function loadCommand({ name, define }: LazyCommand, parent: Command): Promise<Command> {
  const command = new Command(name).copyInheritedSettings(parent)
  command.parent = parent
  ;(await define())(command)
  addScriptHints(command)
  refuseRepeatedSelectors(command)
  return command
}

/** The options that choose what a command acts on. */
const SELECTORS = /^(?:user|topic|group|transactional-id|client-id|ip|host|subject|partition|broker)$/

/** Commander keeps the last value, so `--topic a --topic b` would succeed, and leave `a` as it is. */
function refuseRepeatedSelectors(command: Command): void {
  for (const option of command.options.filter((each) => each.required && SELECTORS.test(each.name()))) {
    let first: string | undefined
    command.on(`option:${option.name()}`, (value: string) => {
      first ??= value
      if (value === first || Array.isArray(command.getOptionValue(option.attributeName()))) return
      const message = `--${option.name()} takes one value, but got "${first}" and "${value}". Run the command for each`
      throw new CliError(message, { exitCode: 2 })
    })
  }
  for (const subcommand of command.commands) refuseRepeatedSelectors(subcommand)
}

/** Adds a section of the help: first the commands that `leading` define, then the lazy ones. */
export function addCommandGroup(root: Command, group: Group, ...leading: readonly ((root: Command) => void)[]): void {
  root.commandsGroup(`${group}:`)
  for (const add of leading) add(root)
  for (const lazy of GROUPS[group]) {
    root
      .command(lazy.name, { hidden: lazy.hidden === true })
      .description(lazy.description)
      .argument('[arguments...]')
      .allowUnknownOption()
      .passThroughOptions()
      .helpOption(false)
      .action(async (args: string[]) => {
        await (await loadCommand(lazy, root)).parseAsync(args, { from: 'user' })
      })
  }
}
