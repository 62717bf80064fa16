// Runs Apache Kafka's admin tools with a controller and a broker of Apache Kafka, and with the same nodes of Ottla. The
// outputs must be equal. The tools ask the broker (--bootstrap-server) and the controller (--bootstrap-controller).
// Then both controllers get requests of nodes that do not belong to their cluster, and must answer with the same
// errors.

import { mkdirSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { apacheKafka, OTTLA, type Program } from '../harness/targets/local-nodes.ts'
import { Member } from '../harness/targets/members.ts'
import { CLUSTER, CONFIGS, type Done, FEATURES, QUORUM, TOPICS, Tools } from '../harness/tools.ts'
import { refusals } from './refusals.ts'

const CONTROLLER = 1
const BROKER = 2

/** `broker`: with --bootstrap-server. `controller`: with --bootstrap-controller. */
type Target = 'broker' | 'controller'
type Command = readonly [target: Target, tool: string, ...args: string[]]

const BOTH: readonly Target[] = ['broker', 'controller']
const onBoth = (tool: string, ...args: string[]): Command[] => BOTH.map((target) => [target, tool, ...args])

const ALL_BROKERS = ['--entity-type', 'brokers', '--entity-default']
const ALICE = ['--entity-type', 'users', '--entity-name', 'alice']
const ANY_CLIENT = ['--entity-type', 'clients', '--entity-default']
const ADDRESS = ['--entity-type', 'ips', '--entity-name', '10.0.0.1']
const BROKER_2 = ['--entity-type', 'brokers', '--entity-name', '2']

const COMMANDS: readonly Command[] = [
  ['broker', TOPICS, '--create', '--topic', 'orders', '--partitions', '2', '--replication-factor', '1'],
  ...onBoth(CLUSTER, 'cluster-id'),
  ...onBoth(CLUSTER, 'list-endpoints'),
  ...onBoth(CLUSTER, 'unregister', '--id', '99'),
  ...onBoth(QUORUM, 'describe', '--status'),
  ...onBoth(QUORUM, 'describe', '--replication'),
  ...onBoth(FEATURES, 'describe'),
  ...onBoth(FEATURES, 'upgrade', '--feature', 'metadata.version=30', '--dry-run'),
  ...onBoth(FEATURES, 'upgrade', '--feature', 'metadata.version=29'),
  ...onBoth(FEATURES, 'upgrade', '--feature', 'metadata.version=999'),
  ...onBoth(FEATURES, 'upgrade', '--feature', 'no.such.version=1'),
  ...onBoth(FEATURES, 'downgrade', '--feature', 'metadata.version=28'),
  ...onBoth(FEATURES, 'downgrade', '--feature', 'metadata.version=20'),
  ...onBoth(FEATURES, 'downgrade', '--feature', 'metadata.version=20', '--unsafe'),
  ...onBoth(FEATURES, 'upgrade', '--feature', 'kraft.version=2'),
  ...onBoth(FEATURES, 'upgrade', '--feature', 'kraft.version=1', '--dry-run'),
  ['controller', FEATURES, 'upgrade', '--feature', 'kraft.version=1'],
  ...onBoth(FEATURES, 'downgrade', '--feature', 'kraft.version=0'),
  ...onBoth(FEATURES, 'disable', '--feature', 'eligible.leader.replicas.version'),
  ...onBoth(FEATURES, 'upgrade', '--feature', 'eligible.leader.replicas.version=1'),
  ...onBoth(FEATURES, 'describe'),
  ...onBoth(QUORUM, 'describe', '--status'),
  ...onBoth(QUORUM, 'remove-controller', '--controller-id', '9', '--controller-directory-id', 'AQEBAQEBAQEBAQEBAQEBCQ'),
  ...onBoth(CONFIGS, '--alter', ...ALL_BROKERS, '--add-config', 'log.retention.ms=1000'),
  ...onBoth(CONFIGS, '--describe', ...ALL_BROKERS),
  ...onBoth(CONFIGS, '--alter', ...BROKER_2, '--add-config', 'log.retention.ms=2000'),
  ...onBoth(CONFIGS, '--describe', ...BROKER_2),
  ...onBoth(CONFIGS, '--describe', '--entity-type', 'brokers', '--entity-name', '1'),
  ...onBoth(CONFIGS, '--alter', ...BROKER_2, '--delete-config', 'log.retention.ms'),
  ...onBoth(CONFIGS, '--alter', ...ALL_BROKERS, '--delete-config', 'log.retention.ms'),
  ...onBoth(CONFIGS, '--alter', '--entity-type', 'topics', '--entity-name', 'orders', '--add-config', 'retention.ms=5'),
  ...onBoth(CONFIGS, '--describe', '--entity-type', 'topics', '--entity-name', 'orders'),
  ...onBoth(
    CONFIGS,
    '--alter',
    '--entity-type',
    'topics',
    '--entity-name',
    'missing',
    '--add-config',
    'retention.ms=5',
  ),
  ...onBoth(CONFIGS, '--alter', ...ALL_BROKERS, '--add-config', 'no.such=1'),
  // Kafka's controller stores this value although brokers ignore it. Ottla's controller rejects it.
  ['broker', CONFIGS, '--alter', ...ALL_BROKERS, '--add-config', 'log.retention.ms=x'],
  ...onBoth(CONFIGS, '--describe', '--entity-type', 'client-metrics'),
  ...onBoth(
    CONFIGS,
    '--alter',
    '--entity-type',
    'groups',
    '--entity-name',
    'g',
    '--add-config',
    'consumer.session.timeout.ms=46000',
  ),
  ...onBoth(CONFIGS, '--describe', '--entity-type', 'groups', '--entity-name', 'g'),
  ['broker', CONFIGS, '--alter', ...ALICE, '--add-config', 'producer_byte_rate=1000'],
  ['broker', CONFIGS, '--alter', ...ALICE, ...ANY_CLIENT, '--add-config', 'consumer_byte_rate=2000'],
  ['broker', CONFIGS, '--alter', ...ANY_CLIENT, '--add-config', 'controller_mutation_rate=10'],
  ['broker', CONFIGS, '--alter', ...ADDRESS, '--add-config', 'connection_creation_rate=30'],
  ['broker', CONFIGS, '--describe', ...ALICE],
  ['broker', CONFIGS, '--describe', ...ALICE, ...ANY_CLIENT],
  ['broker', CONFIGS, '--describe', '--entity-type', 'users'],
  ['broker', CONFIGS, '--describe', '--entity-type', 'clients'],
  ['broker', CONFIGS, '--describe', '--entity-type', 'ips'],
  ['broker', CONFIGS, '--alter', ...ALICE, '--add-config', 'producer_byte_rate=0'],
  ['broker', CONFIGS, '--alter', ...ALICE, '--delete-config', 'producer_byte_rate'],
  ['broker', CONFIGS, '--describe', ...ALICE],
  ['broker', 'org.apache.kafka.tools.LogDirsCommand', '--describe', '--broker-list', '2'],
]

/**
 * A controller and a broker. The controller is in controller.quorum.voters, so kraft.version is 0 and can be raised.
 */
class Cluster {
  readonly #controller: Member
  readonly #broker: Member

  private constructor(controller: Member, broker: Member) {
    this.#controller = controller
    this.#broker = broker
  }

  static async start(dir: string, program: Program): Promise<Cluster> {
    mkdirSync(dir)
    const port = await freePort()
    const settings = [`controller.quorum.voters=${CONTROLLER}@127.0.0.1:${port}`]
    const controller = new Member({ dir, id: CONTROLLER, port, role: 'controller', program, settings })
    const broker = new Member({ dir, id: BROKER, port: await freePort(), role: 'broker', program, settings })
    for (const member of [controller, broker]) await member.format('--release-version', '4.2-IV0')
    for (const member of [controller, broker]) member.start()
    await broker.serves()
    return new Cluster(controller, broker)
  }

  async run(tools: Tools, [target, tool, ...args]: Command): Promise<string> {
    const bootstrap =
      target === 'broker'
        ? ['--bootstrap-server', this.#broker.address]
        : ['--bootstrap-controller', this.#controller.address]
    // In kafka-cluster the address belongs to the subcommand.
    const [subcommand = '', ...rest] = args
    const all = tool === CLUSTER ? [subcommand, ...bootstrap, ...rest] : [...bootstrap, ...args]
    return this.#comparable(await tools.run(tool, all))
  }

  refusals(): Promise<Record<string, string>> {
    return refusals(this.#controller, this.#broker)
  }

  async stop(): Promise<void> {
    await this.#broker.stop()
    await this.#controller.stop()
  }

  /** Replaces what differs in every run. */
  #comparable({ code, stdout, stderr }: Done): string {
    return `${stdout}${stderr}exit ${code}`
      .replaceAll(String(this.#controller.port), 'CONTROLLER_PORT')
      .replaceAll(String(this.#broker.port), 'BROKER_PORT')
      .replaceAll(this.#broker.logDir, 'LOG_DIR')
      .replaceAll(/\b[\w-]{22}\b/g, 'UUID')
      .replaceAll(/^\d{4}-\d\d-\d\d \S+ /gm, '')
      .replaceAll(/^(LeaderEpoch|HighWatermark|MaxFollowerLag|MaxFollowerLagTimeMs):( +)\d+/gm, '$1:$2N')
      .replaceAll(/adminclient-\d+/g, 'adminclient-N')
      .replaceAll(/Epoch: \d+/g, 'Epoch: N')
      .replaceAll(/(UUID|[12])(\s+)\d+(\s+)\d+(\s+)\d+(\s+)\d+(\s+)(Leader|Follower|Observer)/g, '$1 N N N N $7')
  }
}

const dir = mkdtempSync(join(tmpdir(), 'interop-admin-'))
const tools = new Tools()
const [kafka, ottla] = await Promise.all([
  Cluster.start(join(dir, 'kafka'), apacheKafka('4.4.0')),
  Cluster.start(join(dir, 'ottla'), OTTLA),
])

afterAll(async () => {
  await tools.close()
  await Promise.all([kafka.stop(), ottla.stop()])
})

for (const command of COMMANDS) {
  const [target, tool, ...args] = command
  test(`${target} ${tool.split('.').at(-1)} ${args.join(' ')}`, async () => {
    const wanted = await kafka.run(tools, command)
    expect(await ottla.run(tools, command)).toBe(wanted)
  })
}

test('requests of foreign nodes get the same errors', async () => {
  const wanted = await kafka.refusals()
  expect(await ottla.refusals()).toEqual(wanted)
})
