/** The subcommands of `ottla` and their options. The files in `commands/` do the work. */

import { escapeLines } from '@ottla/base/escape'
import { continueWithoutReader, helpWithInvokedCommand, VERSION } from '@ottla/host/process'
import { Command, Help, InvalidArgumentError, Option } from 'commander'
import type { StartOptions } from './commands/start.ts'
import type { StorageFormatOptions } from './commands/storage-format.ts'
import type { StorageInfoOptions } from './commands/storage-info.ts'
import type { AcceptLossOptions, StorageRecoverOptions } from './commands/storage-recover.ts'
import type { StorageRepairOptions } from './commands/storage-repair.ts'
import type { ListStraysOptions, RemoveStraysOptions } from './commands/storage-strays.ts'
import type { DebugLogOptions } from './debug/debug-log.ts'
import type { DevOptions } from './dev/dev-options.ts'
import { collect } from './input/collect.ts'
import { parsePortOption } from './input/port.ts'
import { addCommandGroup } from './lazy-commands.ts'
import { addOutputOptions } from './output/print.ts'

/** Exit code for wrong arguments. */
const USAGE_ERROR = 2
/** Each local broker needs a process and a consecutive port. */
const MAX_LOCAL_BROKERS = 9

export function program(): Command {
  const root = new Command('ottla')
  root
    .description('Apache Kafka in TypeScript')
    .version(VERSION, '-V, --version')
    .showHelpAfterError('(--help shows all commands and options)')
    .enablePositionalOptions()
    .configureOutput({
      writeOut: (text) => void process.stdout.write(helpWithInvokedCommand(text)),
      writeErr: (text) => void process.stderr.write(helpWithInvokedCommand(text)),
    })
    .configureHelp({ optionDescription: descriptionOf, subcommandTerm })
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : USAGE_ERROR))
    .addHelpText('after', EXAMPLES)
    .hook('preAction', (_, command) => {
      if (makesChanges(command)) continueWithoutReader()
    })
  addCommandGroup(root, 'Common commands', addDevCommand)
  addCommandGroup(root, 'Applications')
  addCommandGroup(root, 'Operations')
  addCommandGroup(root, 'Security')
  addCommandGroup(root, 'Servers', addStartCommand, addStorageCommand)
  addCommandGroup(root, 'Tools', addDebugCommand)
  root
    .helpCommand(false)
    .command('help')
    .description('shows help for a command')
    .argument('[command...]')
    .action(async (names: string[]) => {
      await root.parseAsync([...names, '--help'], { from: 'user' })
    })
  return root
}

/** Such a command prints its plan first, and must not end there with `| head`. A query of `sql` may never end. */
function makesChanges(command: Command): boolean {
  return command.name() !== 'sql' && command.options.some(({ long }) => long === '--dry-run' || long === '--yes')
}

/** The arguments of a lazy command are unknown until it is loaded, so the top level lists only names. */
function subcommandTerm(command: Command): string {
  return command.parent?.parent === null ? command.name() : new Help().subcommandTerm(command)
}

/** Options that may be repeated begin with an empty list. The help does not show it as their default. */
function descriptionOf(option: Option): string {
  const isEmptyList = Array.isArray(option.defaultValue) && option.defaultValue.length === 0
  return isEmptyList ? option.description : new Help().optionDescription(option)
}

const EXAMPLES = `
Examples:
  ottla dev                                     start a broker on 127.0.0.1:9092, with data in ./.ottla
  ottla dev --memory --topic orders:6           run in memory and create a topic
  ottla topic create orders -p 6                add -b host:port for any other Kafka cluster
  ottla group lag                               show how far consumers are behind
  ottla start -c server.properties              start a node from an Apache Kafka configuration
  ottla storage format -t $(ottla storage random-uuid) -c server.properties --standalone
  ottla debug log data/kafka/orders-0/00000000000000000000.log`

function addDevCommand(root: Command): void {
  root
    .command('dev')
    .description('starts a local broker for development')
    .option(
      '--brokers <count>',
      'number of broker processes; a cluster uses a replication factor of up to 3',
      parseBrokerCount,
      1,
    )
    .option('--kafka-port <port>', 'Kafka listener port; 0 picks a free port', parsePortOption, 9092)
    .option('--http-port <port>', 'port for the console and /metrics; 0 picks a free port', parsePortOption, 8080)
    .option('--registry-port <port>', 'Schema Registry port; 0 picks a free port (default: 8081)', parsePortOption)
    .option('--gateway-port <port>', 'HTTP gateway port; 0 picks a free port (default: 8082)', parsePortOption)
    .option(
      '--allow-origin <origin>',
      'a browser origin that may call the gateway (CORS); may be repeated',
      collect,
      [],
    )
    .option('--connect-port <port>', 'Kafka Connect port; 0 picks a free port (default: 8083)', parsePortOption)
    .option('--sql-port <port>', 'SQL server port; 0 picks a free port (default: 8088)', parsePortOption)
    .option('--connector <file or package>', 'load a custom connector; may be repeated', collect, [])
    .option('--no-connectors', 'start no connectors, so that you can fix or delete one that brings the worker down')
    .addOption(new Option('--port <port>').hideHelp().argParser(rejectAmbiguousPort))
    .addOption(new Option('--data <dir>', 'data directory (default: ./.ottla)').conflicts('memory'))
    .option('--memory', 'keep everything in memory')
    .option('--project <file>', 'apply this project file at startup (default: ./ottla.yaml, if it exists)')
    .option('--no-project', 'do not apply a project file')
    .option('--topic <name:partitions>', 'create this topic at startup; may be repeated', collect, [])
    .addOption(
      new Option(
        '--durability <policy>',
        'when to flush records: before acknowledging (fsync), periodically (interval), or when the OS decides (os)',
      )
        .choices(['fsync', 'interval', 'os'])
        .default('fsync'),
    )
    .option('--audit', 'record who produces and consumes, for `ottla audit`')
    .option('--json', 'print only the banner, as one line of JSON')
    .addHelpText(
      'after',
      `
Some defaults differ from Apache Kafka: internal topics have one partition and one replica, and a new group does not wait for
more members (group.initial.rebalance.delay.ms=0). A restarted consumer does not wait for the session of its predecessor
(ottla.group.evict.disconnected=true).

Examples:
  ottla dev --topic orders:6 --topic payments:3
  ottla dev --brokers 3                         then kill one and watch the clients fail over
  ottla dev --kafka-port 19092 --http-port 18080 --data ./scratch`,
    )
    .action(async (options: DevOptions) => {
      if (options.brokers > 1) await (await import('./commands/dev-cluster.ts')).devCluster(options)
      else await (await import('./commands/dev.ts')).dev(options)
    })
}

function addStartCommand(root: Command): void {
  root
    .command('start')
    .description('starts a node from an Apache Kafka server.properties file')
    .requiredOption('-c, --config <file>', 'server.properties')
    .option('--override <key=value>', 'override a property from the file; may be repeated', collect, [])
    .option('--brokers <count>', 'run this many brokers on this machine, to use more cores (default: 1)')
    .addHelpText(
      'after',
      `
Ottla-specific properties, set in the same file:
  ottla.durability=fsync|interval|os    when records are flushed to disk (default fsync: before the acknowledgement; os: as in Apache Kafka)
  ottla.allow.remote.plaintext=true     allow remote connections without authentication
  ottla.disk.slow.ms=500                replicas leave the ISR if flushes persistently take this long; 0 disables it
  ottla.disk.timeout.ms=20000           a node gives up its roles while a disk operation takes longer than this
  ottla.scrub.bytes.per.second=2000000  rate of the background scan for log corruption; 0 disables it
  ottla.audit.topic=audit               topic that records changes, denials, logins, and who produces and consumes
  ottla.http.trusted.proxies=10.0.0.0/8 proxies whose X-Forwarded-For header is trusted (default: none)
  ottla.http.address=127.0.0.1:8080     the console, /metrics, /healthz and /readyz (default: none)
  ottla.console.oidc.issuer=URL         single sign-on for the console, with .client.id and .public.url
  ottla.console.read.only=false         true makes the console reject every change
  ottla.console.search.bytes.per.second=50000000
                                        combined read rate of all console searches, or unlimited

Examples:
  ottla start -c server.properties --override log.retention.hours=24
  ottla start -c server.properties --brokers 4`,
    )
    .action(async (options: StartOptions) => await (await import('./commands/start.ts')).start(options))
}

const BROKER_OPTION = ['--broker <id>', 'one of the brokers of `ottla start --brokers` (default: node.id)'] as const

function addStorageCommand(root: Command): void {
  const storage = root
    .command('storage')
    .description("formats and inspects a node's log directories, like kafka-storage")
  storage
    .command('format')
    .description("formats a node's log directories")
    .requiredOption('-t, --cluster-id <id>', 'cluster id, for example from random-uuid')
    .requiredOption('-c, --config <file>', 'server.properties')
    .option(...BROKER_OPTION)
    .option('-s, --standalone', 'make this node the only controller of a new cluster')
    .option('-r, --release-version <version>', 'use the features of this release, for example 4.2 (default: 4.3-IV0)')
    .option('-f, --feature <name=level>', 'set a feature level; may be repeated', collect, [])
    .option('-g, --ignore-formatted', 'skip directories that are already formatted')
    .option('-I, --initial-controllers <list>', 'the voters of a new cluster: id@host:port:directoryId,...')
    .option('-N, --no-initial-controllers', 'join an existing quorum')
    .option('-S, --add-scram <user>', 'SCRAM-SHA-256=[name=USER,password=PASSWORD]; may be repeated', collect, [])
    .action(
      async (options: StorageFormatOptions) =>
        await (await import('./commands/storage-format.ts')).storageFormat(options),
    )
  storage
    .command('info')
    .description('shows which cluster and node the directories belong to')
    .requiredOption('-c, --config <file>', 'server.properties')
    .option(...BROKER_OPTION)
    .action(
      async (options: StorageInfoOptions) => await (await import('./commands/storage-info.ts')).storageInfo(options),
    )
  addRecoveryCommands(storage)
  addStraysCommand(storage)
  storage
    .command('random-uuid')
    .description('prints a random cluster id')
    .action(async () => (await import('./commands/storage-uuid.ts')).storageUuid())
}

function addRecoveryCommands(storage: Command): void {
  storage
    .command('recover')
    .description('replays the write-ahead log after a crash, so that Apache Kafka can start on the directories')
    .requiredOption('-c, --config <file>', 'server.properties')
    .option(...BROKER_OPTION)
    .action(
      async (options: StorageRecoverOptions) =>
        await (await import('./commands/storage-recover.ts')).storageRecover(options),
    )
  storage
    .command('accept-loss')
    .description('shows the records that this stopped node has lost, and lets it start without them')
    .requiredOption('-c, --config <file>', 'server.properties')
    .option(...BROKER_OPTION)
    .option(
      '--add-scram <user>',
      'add a user to rebuilt metadata, as in `storage format`; may be repeated',
      collect,
      [],
    )
    .option('--partitions <topic=count>', "a topic's partition count in rebuilt metadata; may be repeated", collect, [])
    .option('--dry-run', 'replay the write-ahead log and show the lost offsets, without accepting the loss')
    .option('-y, --yes', 'do not ask for confirmation')
    .action(
      async (options: AcceptLossOptions) =>
        await (await import('./commands/storage-recover.ts')).storageAcceptLoss(options),
    )
  const repair = (
    name: string,
    description: string,
    run: 'storageRecoverQuorum' | 'storageResetMetadata' | 'storageRestoreIdentity',
  ): Command => {
    return storage
      .command(name)
      .description(description)
      .requiredOption('-c, --config <file>', 'server.properties')
      .option(...BROKER_OPTION)
      .option('--dry-run', 'show what may be lost without changing anything')
      .option('-y, --yes', 'do not ask for confirmation')
      .action(
        async (options: StorageRepairOptions) => await (await import('./commands/storage-repair.ts'))[run](options),
      )
  }
  repair(
    'recover-quorum',
    'makes this stopped controller the only voter, after a majority has been lost',
    'storageRecoverQuorum',
  ).option('--from <dir>', "use another node's metadata: a directory with its meta.properties and __cluster_metadata-0")
  repair(
    'reset-metadata',
    "sets this stopped node's metadata log aside so that it is replicated again",
    'storageResetMetadata',
  )
  repair(
    'restore-identity',
    "restores this stopped node's meta.properties files from their checksummed copies",
    'storageRestoreIdentity',
  )
}

function addStraysCommand(storage: Command): void {
  addOutputOptions(storage.command('strays'))
    .description('lists the logs that this node has set aside in -stray directories')
    .requiredOption('-c, --config <file>', 'server.properties')
    .option(...BROKER_OPTION)
    .action(
      async (options: ListStraysOptions) => await (await import('./commands/storage-strays.ts')).listStrays(options),
    )
  storage
    .command('remove-strays')
    .description("deletes this node's -stray directories; the node may be running")
    .argument('[directories...]', 'names or paths from `storage strays`')
    .requiredOption('-c, --config <file>', 'server.properties')
    .option(...BROKER_OPTION)
    .option('--all', 'delete all stray directories')
    .option('--dry-run', 'show what would be deleted without deleting it')
    .option('-y, --yes', 'do not ask for confirmation')
    .action(
      async (names: string[], options: RemoveStraysOptions) =>
        await (await import('./commands/storage-strays.ts')).removeStrays(names, options),
    )
}

function addDebugCommand(root: Command): void {
  const debug = root.command('debug').description('decodes Kafka protocol messages and log files')
  const lines = async (): Promise<AsyncIterable<string>> => (await import('./input/lines.ts')).linesOf(process.stdin)
  debug
    .command('message')
    .description('reads {"type","version","hex"} lines and prints each message as JSON and re-encoded')
    .action(async () => {
      const { debugMessage } = await import('./debug/debug-message.ts')
      await debugMessage(await lines(), printLine)
    })
  debug
    .command('batches')
    .description('reads {"hex"} lines of record batches and prints their contents')
    .action(async () => {
      const { debugBatches } = await import('./debug/debug-batches.ts')
      await debugBatches(await lines(), printLine)
    })
  debug
    .command('log')
    .description('prints a segment, index, snapshot or checkpoint as kafka-dump-log does')
    .argument('<file...>', 'files from a log directory')
    .addOption(
      new Option('--decoder <name>', 'key and value format (default: inferred from the directory name)').choices([
        'string',
        'offsets',
        'transaction-log',
        'share-group-state',
        'cluster-metadata',
        'remote-log-metadata',
      ]),
    )
    .option('--skip-record-metadata', 'print only the key and payload of records')
    .option('--index-sanity-check', 'only run the index checks that a broker runs at startup')
    .option('--verify-index-only', 'compare indexes with their segments, without printing them')
    .action(async (files: string[], options: DebugLogOptions) => {
      const { debugLog, walWarning } = await import('./debug/debug-log.ts')
      for (const file of files) {
        await debugLog(file, printLine, options)
        const warning = await walWarning(file)
        if (warning !== null) process.stderr.write(`${warning}\n`)
      }
    })
}

function printLine(line: string): void {
  process.stdout.write(`${process.stdout.isTTY ? escapeLines(line) : line}\n`)
}

function rejectAmbiguousPort(): never {
  throw new InvalidArgumentError('Use --kafka-port, or --http-port for the console and metrics.')
}

function parseBrokerCount(text: string): number {
  const value = Number(text)
  if (!/^\d+$/.test(text) || value < 1 || value > MAX_LOCAL_BROKERS) {
    throw new InvalidArgumentError(`A local cluster must have 1 to ${MAX_LOCAL_BROKERS} brokers.`)
  }
  return value
}
