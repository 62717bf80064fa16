/** `ottla connect`: starts a worker, and manages the connectors of a running one. */

import type { ConnectorStatus } from '@ottla/client/connect-rest'
import type { Command } from 'commander'
import { withCluster } from '../client/cluster.ts'
import { YES_IS_ACCEPTED } from '../client/confirm.ts'
import { callWorker, type WorkerOptions, withWorker } from '../client/connect-worker.ts'
import { type OutputOptions, print, printRows, withOutput } from '../client/print.ts'
import { collect } from '../input/collect.ts'
import { addCreate } from './connect-create.ts'
import type { ConnectStartOptions } from './connect-start.ts'

export function connect(command: Command): void {
  command.description('brings data from other systems into topics, and out of them').addHelpText(
    'after',
    `
These commands work with every Kafka Connect worker.

Examples:
  ottla connect create postgres://shop@localhost/shop --tables orders
  ottla connect create ./access.log
  ottla connect ls`,
  )
  addStart(command)
  addLs(command)
  addCreate(command)
  addStatus(command)
  for (const action of ACTIONS) addAction(command, action)
}

/** Command name, past tense, description, HTTP method and path. */
const ACTIONS = [
  ['pause', 'paused', 'stops the tasks for now', 'PUT', '/pause'],
  ['resume', 'resumed', 'goes on after pause or stop', 'PUT', '/resume'],
  ['stop', 'stopped', 'removes the tasks, so that offsets can be changed', 'PUT', '/stop'],
  ['restart', 'restarted', 'starts the connector and all its tasks again', 'POST', '/restart?includeTasks=true'],
  ['delete', 'deleted', 'deletes the connector. Its topics and offsets stay', 'DELETE', ''],
] as const

function addStart(parent: Command): void {
  withCluster(parent.command('start').description('starts a worker'))
    .option('--port <port>', 'port of the HTTP interface (default: 8083)', Number)
    .option('--host <address>', 'address of the HTTP interface (default: 127.0.0.1)')
    .option('--certificate <file>', 'a PEM file with the certificate and its private key: the worker has HTTPS')
    .option('--allow-plaintext', 'other machines may use the worker without TLS or without authentication')
    .option('--connector <file or package>', 'a connector of your own; may be repeated', collect, [])
    .option('--no-connectors', 'runs no connectors, so that you can change or delete one that stops the worker')
    .option('--users <file>', 'who may use the HTTP interface: lines NAME=PASSWORD or NAME=PASSWORD,read')
    .option('--trusted-proxies <networks>', 'proxies whose X-Forwarded-For counts for logins, such as 10.0.0.0/8')
    .addHelpText(
      'after',
      `
\`ottla dev\` has a worker of its own. \`--config\` takes the connect-distributed.properties of Apache Kafka. Workers with the same group.id have the same connectors.

Example:
  ottla connect start -b kafka-1:9092`,
    )
    .action(async (options: ConnectStartOptions) => await (await import('./connect-start.ts')).connectStart(options))
}

function addLs(parent: Command): void {
  withOutput(withWorker(parent.command('ls').alias('list').description('all connectors with their states')))
    .addHelpText('after', '\nExample:\n  ottla connect ls -o json')
    .action(async (options: WorkerOptions & OutputOptions) => {
      const all = (await callWorker(options, 'GET', '/connectors?expand=status')) as Record<
        string,
        { status: ConnectorStatus }
      >
      const rows = Object.values(all).map(({ status }) => status)
      printRows(rows, options.output, {
        CONNECTOR: (row) => row.name,
        TYPE: (row) => row.type,
        STATE: (row) => row.connector.state,
        TASKS: (row) => row.tasks.map(({ state }) => state),
      })
    })
}

function addStatus(parent: Command): void {
  withOutput(withWorker(parent.command('status').description('a connector, its tasks, and why they have failed')))
    .argument('<name>')
    .addHelpText('after', '\nExample:\n  ottla connect status orders')
    .action(async (name: string, options: WorkerOptions & OutputOptions) => {
      const status = (await callWorker(
        options,
        'GET',
        `/connectors/${encodeURIComponent(name)}/status`,
      )) as ConnectorStatus
      const rows = [
        { part: 'connector', ...status.connector },
        ...status.tasks.map((task) => ({ part: `task ${task.id}`, ...task })),
      ]
      printRows(rows, options.output, {
        PART: (row) => row.part,
        STATE: (row) => row.state,
        WORKER: (row) => row.worker_id,
        ERROR: (row) => row.trace?.split('\n')[0] ?? null,
      })
    })
}

function addAction(parent: Command, [name, done, description, method, path]: (typeof ACTIONS)[number]): void {
  const command = withWorker(parent.command(name).description(description))
  if (method === 'DELETE') command.alias('rm').option(...YES_IS_ACCEPTED)
  command
    .argument('<name>')
    .addHelpText('after', `\nExample:\n  ottla connect ${name} orders`)
    .action(async (connector: string, options: WorkerOptions) => {
      await callWorker(options, method, `/connectors/${encodeURIComponent(connector)}${path}`)
      print(`${done} ${connector}\n`)
    })
}
