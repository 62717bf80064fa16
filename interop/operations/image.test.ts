// Builds the root file system of the container image, and starts it as containers are started: by Testcontainers for
// Java and for Node, by Compose, by Kubernetes with and without Helm, and without any settings. The network of this
// program has no connection to the machine. Needs root.

import { execFileSync } from 'node:child_process'
import { chmodSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { rootDir } from '../harness/cache.ts'
import { cannotMakeNetworks, makePlaces } from '../harness/own-network.ts'
import { until } from '../harness/process.ts'
import { Container, type Settings } from './container.ts'
import { type Pod, parseManifests, plainManifests, podsOf, renderChart } from './manifests.ts'

const LIMIT_MS = 60_000
const RUN = ['/etc/kafka/docker/run']

const reason = cannotMakeNetworks()
beforeEach(({ skip }) => skip(reason !== null, reason ?? ''))

const dir = tmpdir()
/** `npm run interop` builds it before the network is gone. */
const root = join(dir, 'image')

/** The settings of a node that is a whole cluster, as Testcontainers writes them. */
const TESTCONTAINERS: Settings = {
  CLUSTER_ID: '4L6g3nShT-eMCtK--X86sw',
  KAFKA_LISTENERS: 'PLAINTEXT://0.0.0.0:9092,BROKER://0.0.0.0:9093,CONTROLLER://0.0.0.0:9094',
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
  KAFKA_INTER_BROKER_LISTENER_NAME: 'BROKER',
  KAFKA_PROCESS_ROLES: 'broker,controller',
  KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
  KAFKA_CONTROLLER_QUORUM_VOTERS: '1@localhost:9094',
  KAFKA_NODE_ID: '1',
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '1',
  KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: '1',
  KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: '1',
  KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: '1',
  KAFKA_LOG_FLUSH_INTERVAL_MESSAGES: '9223372036854775807',
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: '0',
}

/** Writes a record and reads it again, both through the address that the broker advertises. */
async function works(container: Container, address: string, login = ''): Promise<void> {
  const topic = `--bootstrap-server ${address}${login} --topic orders`
  await container.run(`kafka-console-producer ${topic}`, 'a book\n')
  await reads(container, topic)
}

async function reads(container: Container, topic: string): Promise<void> {
  const read = await container.run(
    `/opt/kafka/bin/kafka-console-consumer.sh ${topic} --from-beginning --max-messages 1`,
  )
  if (read !== 'a book\n') throw new Error(`the consumer got ${JSON.stringify(read)}`)
}

/** Writes a script into the running container, which waits for it. */
function copyScript(path: string, lines: readonly string[]): void {
  const file = join(root, path)
  writeFileSync(`${file}.new`, `${lines.join('\n')}\n`)
  chmodSync(`${file}.new`, 0o777)
  renameSync(`${file}.new`, file)
}

async function withContainer(container: Container, check: () => Promise<void>): Promise<void> {
  try {
    await check()
  } finally {
    await container.kill()
    for (const place of [join(root, 'tmp'), join(root, 'var', 'lib', 'kafka', 'data')]) {
      for (const name of readdirSync(place)) rmSync(join(place, name), { recursive: true })
    }
    rmSync(join(root, 'mnt', 'shared', 'config', 'server.properties'), { force: true })
  }
}

interface Secured {
  /** The path of the client.properties in each container. */
  readonly config: string
  readonly check: (node: Container) => Promise<void>
}

/**
 * Starts three containers, each in a network of its own, where they know each other by `names`. All must copy the
 * records of the others.
 */
async function cluster(
  names: readonly string[],
  pods: readonly Pod[],
  address: string,
  secured?: Secured,
): Promise<void> {
  const settings = pods.map((pod) => pod.settings)
  const option = (name: string): string => (secured === undefined ? '' : ` ${name} ${secured.config}`)
  const login = option('--command-config')
  const hosts = places.map(({ host }, at) => `${host} ${names[at]}\n`).join('')
  writeFileSync(join(root, 'etc', 'hosts'), `127.0.0.1 localhost\n${hosts}`)
  const nodes = places.map(({ namespace }, at) => {
    const own = join(dir, names[at]!)
    // The copies share their files with the image, and each node writes a configuration of its own.
    execFileSync('cp', ['-al', root, own])
    rmSync(join(own, 'opt', 'kafka', 'config', 'server.properties'), { force: true })
    for (const [path, content] of Object.entries(pods[at]!.files ?? {})) {
      mkdirSync(dirname(join(own, path)), { recursive: true })
      writeFileSync(join(own, path), content)
    }
    return new Container(own, settings[at]!, RUN, namespace)
  })
  try {
    await Promise.all(nodes.map((node) => node.logs('Kafka Server started')))
    await works(nodes[0]!, address, login)
    await until('all nodes have a copy', LIMIT_MS, async () => {
      const described = await nodes[1]!.run(
        `kafka-topics --bootstrap-server ${address}${login} --describe --topic orders`,
      )
      return /Isr: \d,\d,\d/.test(described) ? true : undefined
    })
    const healthy = (): Promise<string> =>
      until('all nodes vote', LIMIT_MS, () =>
        nodes[1]!.run(`ottla cluster health -b ${address}${option('--config')}`).catch(() => undefined),
      )
    await healthy()
    await secured?.check(nodes[1]!)
    // The first node has begun the cluster. With an empty volume, it must not begin another one.
    await nodes[0]!.kill()
    const data = join(dir, names[0]!, settings[0]!['KAFKA_LOG_DIRS']!)
    for (const name of readdirSync(data)) rmSync(join(data, name), { recursive: true })
    nodes[0] = new Container(join(dir, names[0]!), settings[0]!, RUN, places[0]!.namespace)
    await nodes[0].logs('Kafka Server started')
    await healthy()
    await reads(nodes[0], `--bootstrap-server ${address}${login} --topic orders`)
  } finally {
    for (const node of nodes) await node.kill()
  }
}

/** The environment of each service in a Compose file of ours: first the shared settings, and then its own. */
function composeSettings(file: string): Pod[] {
  const [shared = '', ...services] = readFileSync(join(rootDir, 'deploy', 'compose', file), 'utf8').split(
    /^ {2}kafka.*:$/m,
  )
  const pairs = (text: string): Settings =>
    Object.fromEntries(Array.from(text.matchAll(/^ +(KAFKA_\w+): "?(.*?)"?$/gm), ([, name, value]) => [name!, value!]))
  return services.map((service) => ({ settings: { ...pairs(shared), ...pairs(service) } }))
}

const places = reason === null ? makePlaces(3) : []

test('Testcontainers for Java', async () => {
  const script = '/tmp/testcontainers_start.sh'
  const wait = `while [ ! -f ${script} ]; do sleep 0.1; done; ${script}`
  const container = new Container(root, TESTCONTAINERS, ['sh', '-c', wait])
  await withContainer(container, async () => {
    const advertised = 'PLAINTEXT://localhost:9092,BROKER://localhost:9093'
    copyScript(script, ['#!/bin/bash', `export KAFKA_ADVERTISED_LISTENERS=${advertised}`, ...RUN])
    await container.logs('Transitioning from RECOVERY to RUNNING')
    await works(container, 'localhost:9092')
  })
})

test('a container without settings keeps its records', async () => {
  const first = new Container(root, {}, RUN)
  try {
    await first.logs('Kafka Server started')
    await works(first, 'localhost:9092')
  } finally {
    await first.kill()
  }
  const second = new Container(root, {}, RUN)
  await withContainer(second, async () => {
    await second.logs('Kafka Server started')
    await reads(second, '--bootstrap-server localhost:9092 --topic orders')
  })
})

test('variables replace keys of a mounted server.properties', async () => {
  const file = join(root, 'mnt', 'shared', 'config', 'server.properties')
  const { KAFKA_LISTENERS: listeners, ...rest } = TESTCONTAINERS
  writeFileSync(file, `num.partitions=5\nlisteners=${listeners}\nlog.dirs=/var/lib/kafka/data`)
  const advertised = 'PLAINTEXT://localhost:19092,BROKER://localhost:9093'
  const settings = { ...rest, KAFKA_ADVERTISED_LISTENERS: advertised, KAFKA_NUM_PARTITIONS: '3' }
  const argument = 'KAFKA_LISTENERS=PLAINTEXT://:19092,BROKER://:9093,CONTROLLER://:9094'
  const container = new Container(root, settings, [...RUN, argument])
  await withContainer(container, async () => {
    await container.logs('Kafka Server started')
    await works(container, 'localhost:19092')
    const topic = await container.run('kafka-topics --bootstrap-server localhost:19092 --describe --topic orders')
    if (!topic.includes('PartitionCount: 3')) throw new Error(topic)
  })
})

test('the three nodes of the Compose file', async () => {
  const names = ['kafka-1', 'kafka-2', 'kafka-3']
  await cluster(names, composeSettings('three-nodes.yml'), 'kafka-1:19092')
})

test('the three pods of the Kubernetes manifest', async () => {
  const names = [0, 1, 2].map((at) => `kafka-${at}.kafka-nodes`)
  await cluster(names, podsOf(parseManifests(plainManifests())), 'kafka-0.kafka-nodes:9092')
})

test('the three pods of the Helm chart refuse clients without a password', async () => {
  // The last name is that of the service.
  const names = [0, 1, 2].map((at) => `kafka-${at}.kafka-nodes.shop.svc${at === 2 ? ' kafka.shop.svc' : ''}`)
  const pods = podsOf(parseManifests(renderChart()))
  const config = '/etc/kafka/admin/client.properties'
  const check = async (node: Container): Promise<void> => {
    const list = (port: number, lines: readonly string[]): Promise<string> => {
      const trust = ['ssl.truststore.type=PEM', 'ssl.truststore.location=/etc/kafka/secrets/ca.crt']
      writeFileSync(join(dir, names[1]!, 'tmp', 'client.properties'), [...trust, ...lines].join('\n'))
      return node.run(`ottla topic ls -b kafka.shop.svc:${port} --config /tmp/client.properties`)
    }
    const alice = (password: string): string[] => [
      'security.protocol=SASL_SSL',
      'sasl.mechanism=SCRAM-SHA-512',
      `sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="alice" password="${password}";`,
    ]
    const user = '--entity-type users --entity-name alice --add-config SCRAM-SHA-512=[password=alice-secret]'
    await node.run(`kafka-configs --bootstrap-server kafka.shop.svc:9092 --command-config ${config} --alter ${user}`)
    const seen = await until('alice can log in', LIMIT_MS, () =>
      list(9092, alice('alice-secret')).catch(() => undefined),
    )
    expect(seen).not.toContain('orders')
    expect(await node.run(`ottla topic ls --config ${config}`)).toContain('orders')
    await expect(list(9092, alice('wrong'))).rejects.toThrow(/authentication failed/i)
    await expect(list(9092, ['security.protocol=SSL'])).rejects.toThrow(/closed the connection/)
    for (const port of [9093, 9094])
      await expect(list(port, ['security.protocol=SSL'])).rejects.toThrow(/wants a client certificate/)
    const http = `http://${places[0]!.host}:8080`
    const headers = { authorization: `Basic ${btoa(`admin:${pods[0]!.settings['ADMIN_PASSWORD']!}`)}` }
    expect((await fetch(`${http}/readyz`)).status).toBe(200)
    for (const path of ['/api/topics', '/metrics']) expect((await fetch(http + path, { headers })).status).toBe(403)
  }
  await cluster(names, pods, 'kafka.shop.svc:9092', { config, check })
})

// It changes the scripts of the image, so it is the last one.
test('Testcontainers for Node', async () => {
  const script = '/testcontainers_start.sh'
  const settings: Settings = {
    ...TESTCONTAINERS,
    KAFKA_BROKER_ID: '1',
    KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE: 'false',
    KAFKA_LISTENERS: 'PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092,CONTROLLER://0.0.0.0:9094',
  }
  const wait = `echo 'Waiting for script...'; while [ ! -f ${script} ]; do sleep 0.1; done; ${script}`
  const container = new Container(root, settings, ['sh', '-c', wait])
  await withContainer(container, async () => {
    await container.logs('Waiting for script...')
    const format = `kafka-storage format --ignore-formatted -t "${settings['CLUSTER_ID']}" -c /etc/kafka/kafka.properties`
    copyScript(script, [
      '#!/bin/bash',
      'export KAFKA_ADVERTISED_LISTENERS=BROKER://localhost:9092,PLAINTEXT://localhost:9093',
      "echo '' > /etc/confluent/docker/ensure",
      "sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' /etc/confluent/docker/configure",
      `echo '${format}' >> /etc/confluent/docker/configure`,
      '/etc/confluent/docker/run',
    ])
    await container.logs('Kafka Server started')
    await works(container, 'localhost:9093')
  })
})
