/**
 * Commands that are defined in their own files, which are loaded only when the command runs. Most of them talk to a
 * cluster.
 */
import { Command } from 'commander'

interface LazyCommand {
  readonly name: string
  readonly description: string
  /** Omits the command from the help. */
  readonly hidden?: boolean
  /** Adds options, arguments and subcommands to an empty command. */
  readonly define: () => Promise<(command: Command) => void>
}

export const lazyCommands: readonly LazyCommand[] = [
  {
    name: 'init',
    description: 'writes a project file, ottla.yaml',
    define: async () => (await import('./commands/init.ts')).init,
  },
  {
    name: 'apply',
    description: 'gives a cluster the topics, schemas, ACLs and connectors of ottla.yaml',
    define: async () => (await import('./commands/apply.ts')).apply,
  },
  {
    name: 'asyncapi',
    description: 'prints the topics and their contracts as AsyncAPI 3',
    define: async () => (await import('./commands/asyncapi.ts')).asyncapi,
  },
  {
    name: 'topic',
    description: 'topics: ls, create, describe, catalog, delete, config, add-partitions, trim',
    define: async () => (await import('./commands/topic.ts')).topic,
  },
  {
    name: 'produce',
    description: 'sends each line of standard input as a record',
    define: async () => (await import('./commands/produce.ts')).produce,
  },
  {
    name: 'consume',
    description: 'prints the records of topics',
    define: async () => (await import('./commands/consume.ts')).consume,
  },
  {
    name: 'sql',
    description: 'queries topics with SQL, and shows how the results change',
    define: async () => (await import('./commands/sql.ts')).sql,
  },
  {
    name: 'group',
    description: 'consumer groups: ls, describe, lag, reset, delete',
    define: async () => (await import('./commands/group.ts')).group,
  },
  {
    name: 'streams',
    description: 'Streams applications: reset',
    define: async () => (await import('./commands/streams.ts')).streams,
  },
  {
    name: 'dlq',
    description: 'dead letters: ls, show, redrive',
    define: async () => (await import('./commands/dlq.ts')).dlq,
  },
  {
    name: 'config',
    description: 'configs of topics, brokers and groups',
    define: async () => (await import('./commands/config.ts')).config,
  },
  {
    name: 'quota',
    description: 'limits of users, client ids and addresses',
    define: async () => (await import('./commands/quota.ts')).quota,
  },
  {
    name: 'audit',
    description: 'who has produced and consumed what',
    define: async () => (await import('./commands/audit.ts')).audit,
  },
  {
    name: 'acl',
    description: 'what users may do: ls, add, delete',
    define: async () => (await import('./commands/acl.ts')).acl,
  },
  {
    name: 'cluster',
    description: 'brokers, health, controllers, and moving partitions',
    define: async () => (await import('./commands/cluster.ts')).cluster,
  },
  {
    name: 'backup',
    description: 'copies of a cluster in a bucket or folder: create, restore, verify, list',
    define: async () => (await import('./commands/backup.ts')).backup,
  },
  {
    name: 'mirror',
    description: 'copies of the topics of another cluster: create, status, promote, failover, reverse',
    define: async () => (await import('./commands/mirror.ts')).mirror,
  },
  {
    name: 'mirror-maker',
    description: 'runs an mm2.properties: flows in both directions, from many clusters, or to any Kafka',
    define: async () => (await import('./commands/mirror-maker.ts')).mirrorMaker,
  },
  {
    name: 'console',
    description: 'shows a cluster in the browser',
    define: async () => (await import('./commands/console.ts')).webConsole,
  },
  {
    name: 'mcp',
    description: 'lets an AI agent look at a cluster (Model Context Protocol)',
    define: async () => (await import('./commands/mcp.ts')).mcp,
  },
  {
    name: 'watch',
    description: 'prints alerts about a cluster, and can send them to a webhook',
    define: async () => (await import('./commands/watch.ts')).watch,
  },
  {
    name: 'schema',
    description: 'schemas and data contracts: ls, get, register, check, enforce, rules, tag, scan, diff, types, delete',
    define: async () => (await import('./commands/schema.ts')).schema,
  },
  {
    name: 'erase',
    description: 'erases the data of a person, and says where copies remain',
    define: async () => (await import('./commands/erase.ts')).erase,
  },
  {
    name: 'registry',
    description: 'runs a schema registry for a cluster',
    define: async () => (await import('./commands/registry.ts')).registry,
  },
  {
    name: 'gateway',
    description: 'runs an HTTP gateway for a cluster: REST and server-sent events',
    define: async () => (await import('./commands/gateway.ts')).gateway,
  },
  {
    name: 'connect',
    description: 'connectors that bring data into topics and out of them',
    define: async () => (await import('./commands/connect.ts')).connect,
  },
  {
    name: 'copy',
    description: 'copies records from topic to topic, also between clusters',
    define: async () => (await import('./commands/copy.ts')).copy,
  },
  {
    name: 'perf',
    description: 'measures how fast a cluster stores and returns records',
    define: async () => (await import('./commands/perf.ts')).perf,
  },
  {
    name: 'txn',
    description: 'shows transactions, and aborts those that block consumers',
    define: async () => (await import('./commands/txn.ts')).txn,
  },
  {
    name: 'profile',
    description: 'names for clusters, so that commands need no -b and -X',
    define: async () => (await import('./commands/profile.ts')).profile,
  },
  {
    name: 'secure',
    description: 'makes a new cluster with certificates, passwords and permissions',
    define: async () => (await import('./commands/secure.ts')).secure,
  },
  {
    name: 'completion',
    description: 'makes your shell complete commands, topics and groups',
    define: async () => (await import('./commands/completion.ts')).completion,
  },
  {
    name: 'kafka',
    description: "Apache Kafka's own tools, for scripts that use them",
    define: async () => (await import('./commands/kafka.ts')).kafka,
  },
  {
    name: 'container',
    description: 'the steps of the container image',
    hidden: true,
    define: async () => (await import('./commands/container.ts')).container,
  },
]

/** Loads the complete command, for running it, for its help, and for the completion. */
export async function loadCommand({ name, define }: LazyCommand, parent: Command): Promise<Command> {
  const command = new Command(name).copyInheritedSettings(parent)
  command.parent = parent
  ;(await define())(command)
  return command
}

export function addLazyCommands(root: Command): void {
  for (const lazy of lazyCommands) {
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
