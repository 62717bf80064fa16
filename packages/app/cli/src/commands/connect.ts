/** `ottla connect`: starts a worker, and manages the connectors of a running one. */

import type { Command } from 'commander'
import { fetchDiagnostics, printWarnings, slotAdvice } from '../connect/connect-diagnostics.ts'
import { addWorkerOptions, callWorker, connectClusters, type WorkerOptions } from '../connect/connect-worker.ts'
import { addClusterOptions } from '../connection/cluster.ts'
import { collect } from '../input/collect.ts'
import { YES_IS_ACCEPTED } from '../output/confirm.ts'
import { addOutputOptions, type OutputOptions, print, printNote, printRows } from '../output/print.ts'
import { addCreateCommand } from './connect-create.ts'
import { addPipelineCommand } from './connect-pipeline.ts'
import { addResyncCommand } from './connect-resync.ts'
import type { ConnectStartOptions } from './connect-start.ts'

export function connect(command: Command): void {
  command.description('runs Kafka Connect and manages connectors').addHelpText(
    'after',
    `
These commands work with any Kafka Connect worker.

Examples:
  ottla connect create postgres://shop@localhost/shop --tables orders
  ottla connect create ./access.log
  ottla connect ls`,
  )
  addStartCommand(command)
  addLsCommand(command)
  addCreateCommand(command)
  addStatusCommand(command)
  addPipelineCommand(command)
  addResyncCommand(command)
  for (const action of ACTIONS) addActionCommand(command, action)
}

/** Command name, past tense, description, HTTP method and path. */
const ACTIONS = [
  ['pause', 'paused', 'pauses a connector and its tasks', 'PUT', '/pause'],
  ['resume', 'resumed', 'resumes a paused or stopped connector', 'PUT', '/resume'],
  ['stop', 'stopped', 'stops a connector and removes its tasks, so that its offsets can be changed', 'PUT', '/stop'],
  ['restart', 'restarted', 'restarts a connector and all its tasks', 'POST', '/restart?includeTasks=true'],
  ['delete', 'deleted', 'deletes a connector but keeps its topics and offsets', 'DELETE', ''],
] as const

function addStartCommand(parent: Command): void {
  addClusterOptions(parent.command('start').description('starts a worker'))
    .option('--port <port>', 'REST API port (default: 8083)', Number)
    .option('--host <address>', 'address to listen on (default: 127.0.0.1)')
    .option('--certificate <file>', 'serve HTTPS with the certificate and private key in this PEM file')
    .option('--allow-plaintext', 'allow remote access without TLS or without authentication')
    .option('--connector <file or package>', 'load a custom connector; may be repeated', collect, [])
    .option('--no-connectors', 'start no connectors, so that you can fix or delete one that brings the worker down')
    .option('--users <file>', 'REST API users, one per line: NAME=PASSWORD or NAME=PASSWORD,read')
    .option(
      '--trusted-proxies <networks>',
      'proxies whose X-Forwarded-For header is trusted for logins, such as 10.0.0.0/8',
    )
    .addHelpText(
      'after',
      `
\`--config\` accepts Apache Kafka's connect-distributed.properties. Workers with the same group.id share their connectors.
\`ottla dev\` already includes a worker.

Example:
  ottla connect start -b kafka-1:9092`,
    )
    .action(async (options: ConnectStartOptions) => await (await import('./connect-start.ts')).connectStart(options))
}

function addLsCommand(parent: Command): void {
  addOutputOptions(
    addWorkerOptions(parent.command('ls').alias('list').description('lists connectors and their states')),
  )
    .addHelpText('after', '\nExample:\n  ottla connect ls -o json')
    .action(listConnectors)
}

/** An unreachable cluster fails the command, but only after the others are listed. */
async function listConnectors(options: WorkerOptions & OutputOptions): Promise<void> {
  const clusters = options.url === undefined ? [...(await connectClusters(options)).keys()] : [options.url]
  const hasSeveral = clusters.length > 1
  const results = await Promise.allSettled(
    clusters.map(async (cluster) => {
      const all = await callWorker({ ...options, url: cluster }, 'statuses', 'GET', '/connectors?expand=status')
      return Object.values(all).map(({ status }) => ({ ...status, ...(hasSeveral && { cluster }) }))
    }),
  )
  const failure = results.find((result) => result.status === 'rejected')
  const rows = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
  if (failure === undefined || rows.length > 0) {
    printRows(rows, options.output, {
      CONNECTOR: (row) => row.name,
      ...(hasSeveral && { CLUSTER: (row: { cluster?: string }) => row.cluster ?? null }),
      TYPE: (row) => row.type,
      STATE: (row) => row.connector.state,
      TASKS: (row) => row.tasks.map(({ state }) => state),
    })
  }
  if (failure !== undefined) throw failure.reason
}

function addStatusCommand(parent: Command): void {
  addOutputOptions(
    addWorkerOptions(
      parent.command('status').description('shows the state of a connector and its tasks, including errors'),
    ),
  )
    .argument('<name>')
    .addHelpText('after', '\nExample:\n  ottla connect status orders')
    .action(async (name: string, options: WorkerOptions & OutputOptions) => {
      const status = await callWorker(options, 'status', 'GET', `/connectors/${encodeURIComponent(name)}/status`)
      const diagnostics = await fetchDiagnostics(name, options)
      const { slot } = diagnostics
      const rows = [
        { part: 'connector', ...status.connector, ...(slot === null ? {} : { slot }) },
        ...status.tasks.map((task) => ({ part: `task ${task.id}`, ...task })),
      ]
      printRows(rows, options.output, {
        PART: (row) => row.part,
        STATE: (row) => row.state,
        WORKER: (row) => row.worker_id,
        ...(slot === null
          ? {}
          : { 'RETAINED WAL': (row) => ('slot' in row ? `${(slot.retainedBytes / 1024 ** 2).toFixed(1)} MiB` : null) }),
        ERROR: (row) => row.trace?.split('\n')[0] ?? null,
      })
      printWarnings(diagnostics)
      // Apache Kafka's workers have no such endpoint.
      const path = `/connectors/${encodeURIComponent(name)}/resync`
      const resync = await callWorker(options, 'resync', 'GET', path).catch(() => null)
      for (const { table, rowsRead } of resync?.tables ?? []) {
        if (rowsRead !== null) printNote(`${table} is being read: ${rowsRead} rows so far`)
      }
    })
}

function addActionCommand(parent: Command, [name, done, description, method, path]: (typeof ACTIONS)[number]): void {
  const command = addWorkerOptions(parent.command(name).description(description))
  if (method === 'DELETE') command.alias('rm').option(...YES_IS_ACCEPTED)
  command
    .argument('<name>')
    .addHelpText('after', `\nExample:\n  ottla connect ${name} orders`)
    .action(async (connector: string, options: WorkerOptions) => {
      const resource = `/connectors/${encodeURIComponent(connector)}`
      // An unreadable config must not prevent the deletion.
      const config =
        method === 'DELETE' ? await callWorker(options, 'config', 'GET', `${resource}/config`).catch(() => ({})) : {}
      await callWorker(options, 'accepted', method, resource + path)
      print(`${done} ${connector}\n${slotAdvice(config)}`)
    })
}
