/** `ottla dev --brokers N`: a local multi-process cluster for trying out broker failures. */

import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { CONNECT_CONFIG_TOPIC, SQL_COMMANDS_TOPIC } from '@ottla/base/system-topics'
import { Kafka, partial } from '@ottla/client'
import { type DevServices, runConnectors, runQueries, startDevServices } from '@ottla/host'
import { CliError, devCommand, ottlaCommand, ShutdownSignal, VERSION } from '@ottla/host/process'
import { lineLogger, NodeClock } from '@ottla/server'
import { type Style, styleFor } from '../dev/banner.ts'
import {
  configOf,
  DEFAULT_DIR,
  type DevOptions,
  displayPath,
  parseTopicSpec,
  suggestOtherPort,
  writeGitignore,
} from '../dev/dev-options.ts'
import { LocalBroker, RESTART_DELAY_MS } from '../dev/local-broker.ts'
import { prepareLocalCluster } from '../dev/local-cluster.ts'
import { devProject } from '../project/dev-project.ts'

/** The wait for new topic metadata to propagate. */
const METADATA_RETRY_MS = 20

export async function devCluster(options: DevOptions): Promise<void> {
  const { brokers: count, kafkaPort, httpPort } = options
  if (options.memory === true) throw new CliError('--memory supports only one broker. Remove --memory or --brokers')
  const topics = options.topic.length === 0 ? [{ name: 'hello' }] : options.topic.map(parseTopicSpec)
  const applyProject = await devProject(options)
  const data = resolve(options.data ?? DEFAULT_DIR)
  const dir = join(data, `${count}-brokers`)
  if (options.data === undefined) await writeGitignore(data)
  const stop = new ShutdownSignal()
  const nodes = await prepareLocalCluster({
    brokers: count,
    kafkaPort,
    httpPort,
    config: configOf(options),
    dir,
    otherCommand: `${devCommand()} --brokers ${count} --kafka-port ${suggestOtherPort(kafkaPort)} --data ${DEFAULT_DIR}/${suggestOtherPort(kafkaPort)}`,
  })
  const print = (text: string): void => {
    if (options.json !== true) process.stdout.write(text)
  }
  const now = (): string => new Date().toTimeString().slice(0, 8)
  const brokers = nodes.map(
    (node) =>
      new LocalBroker(node, {
        onCrash: ({ id }, how) =>
          print(`  ${now()} broker ${id} has died (${how}); it starts again in ${RESTART_DELAY_MS / 1000} s\n`),
        returned: ({ id, pid, http }) => print(`  ${now()} broker ${id} is back, as process ${pid}, ${http}\n`),
      }),
  )
  const addresses = (): string[] => brokers.map(({ kafka }) => kafka)
  const clock = new NodeClock()
  const world = { clock, logger: lineLogger(clock, 'warn', (line) => process.stderr.write(line)) }
  const { registry, gateway, connect, sql } = await startDevServices({ ...options, dataDir: dir }, addresses, world)
  // Broker processes inherit these variables, through which their consoles find the services.
  process.env['OTTLA_REGISTRY'] = registry.url
  process.env['OTTLA_CONNECT'] = connect.url
  process.env['OTTLA_SQL'] = sql.url
  const stopAll = async (): Promise<void> => {
    await Promise.all([registry.close(), gateway.close(), connect.close(), sql.close()])
    await Promise.all(brokers.map((broker) => broker.stop()))
  }
  try {
    const started = Promise.all(brokers.map((broker) => broker.start())).then(() => true)
    if (await Promise.race([started, stop.requested.then(() => false)])) {
      if (options.connector.length > 0) await connect.open()
      const applied = await applyProject?.(addresses(), { registry, connect, sql })
      if (applied !== undefined) process[options.json === true ? 'stderr' : 'stdout'].write(applied)
      const leader = await createTopicsAndFindLeader(brokers, topics)
      const ready = {
        brokers,
        registry: registry.url,
        gateway: gateway.url,
        connect: connect.url,
        sql: sql.url,
        dir,
        readyMs: Math.round(performance.now()),
        topic: topics[0]!.name,
        leader,
      }
      process.stdout.write(
        options.json === true ? formatJson(ready) : formatBanner(ready, styleFor(process.stdout, process.env)),
      )
      await resumeConnectorsAndQueries(addresses(), options, { connect, sql })
    }
    print(`  stopping (${await stop.requested})\n`)
  } finally {
    stop.close()
    await stopAll()
  }
}

interface ClusterBannerInfo {
  readonly brokers: readonly LocalBroker[]
  /** The URL of the schema registry. */
  readonly registry: string
  /** The URL of the gateway. */
  readonly gateway: string
  /** The URL of Kafka Connect. */
  readonly connect: string
  /** The URL of the SQL server. */
  readonly sql: string
  readonly dir: string
  readonly readyMs: number
  /** A topic for the examples, and the broker that leads it. */
  readonly topic: string
  readonly leader: LocalBroker
}

/** Creates any missing topics, and resolves to the leader of the first topic's partition 0. */
async function createTopicsAndFindLeader(
  brokers: readonly LocalBroker[],
  topics: readonly { readonly name: string }[],
): Promise<LocalBroker> {
  await using kafka = new Kafka({ brokers: brokers.map(({ kafka: address }) => address), logger: 'error' })
  const admin = kafka.admin()
  const { failed } = await partial(admin.topics.create(topics))
  for (const error of failed.values()) {
    if (error.code !== 'TOPIC_ALREADY_EXISTS') throw error
  }
  for (;;) {
    const { succeeded } = await partial(admin.topics.describe(topics[0]!.name))
    const leader = brokers.find(({ id }) => id === succeeded[0]?.partitions[0]!.leader)
    if (leader !== undefined) return leader
    // The new topic has not yet propagated to this broker.
    await sleep(METADATA_RETRY_MS)
  }
}

async function resumeConnectorsAndQueries(
  brokers: readonly string[],
  { connectors }: DevOptions,
  { connect, sql }: Pick<DevServices, 'connect' | 'sql'>,
): Promise<void> {
  await using kafka = new Kafka({ brokers, logger: 'error' })
  const topics = (await kafka.admin().topics.list({ internal: true })).map(({ name }) => name)
  if (connectors && topics.includes(CONNECT_CONFIG_TOPIC)) runConnectors(connect)
  if (topics.includes(SQL_COMMANDS_TOPIC)) runQueries(sql)
}

function formatJson({ brokers, registry, gateway, connect, sql, dir, readyMs }: ClusterBannerInfo): string {
  const line = {
    kafka: brokers.map(({ kafka }) => kafka).join(','),
    brokers: brokers.map(({ id, kafka, http, pid }) => ({ id, kafka, http, pid })),
    registry,
    gateway,
    connect,
    sql,
    data: dir,
    clusterId: brokers[0]!.clusterId,
    readyMs,
  }
  return `${JSON.stringify(line)}\n`
}

function formatBanner(
  { brokers, registry, gateway, connect, sql, dir, readyMs, topic, leader }: ClusterBannerInfo,
  style: Style,
): string {
  const command = ottlaCommand()
  // The banner suggests killing the leader, so link to another broker's console.
  const survivor = brokers.find(({ id }) => id !== leader.id) ?? leader
  return [
    `\n  ${style('bold', `ottla ${VERSION}`)}   ${brokers.length} brokers ready in ${readyMs} ms   ${style('dim', `data and logs in ${displayPath(dir)}`)}\n`,
    ...brokers.map(
      ({ id, kafka, http, pid }) =>
        `  ${style('cyan', '➜')} broker ${id}  ${style('bold', kafka)}   ${style('dim', `process ${pid}, ${http}/metrics`)}\n`,
    ),
    `  ${style('cyan', '➜')} console   ${style('bold', survivor.http)}   ${style('dim', 'every broker serves a console for the whole cluster')}\n`,
    `  ${style('cyan', '➜')} schemas   ${style('bold', registry)}\n`,
    `  ${style('cyan', '➜')} gateway   ${style('bold', gateway)}\n`,
    `  ${style('cyan', '➜')} connect   ${style('bold', connect)}\n`,
    `  ${style('cyan', '➜')} sql       ${style('bold', sql)}\n`,
    '\n',
    `  try   kill broker ${leader.id}, which leads ${topic}, and read its records from another broker. It restarts after ${RESTART_DELAY_MS / 1000} s:\n\n`,
    `        export OTTLA_BROKERS=${brokers.map(({ kafka }) => kafka).join(',')}\n`,
    `        echo before | ${command} produce ${topic}\n`,
    `        kill -9 ${leader.pid}\n`,
    `        echo after | ${command} produce ${topic}\n`,
    `        ${command} consume ${topic}\n\n`,
    '  stop  Ctrl-C\n\n',
  ].join('')
}
