// The chart with dedicated controllers, racks and an external listener. Each test builds on the ones before it.
import { Kafka } from '@ottla/client'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { Kubernetes, TIMEOUT_MS } from '../harness/kubernetes/cluster.ts'
import { NODE_NAME } from '../harness/kubernetes/config.ts'
import { EXTERNAL_DOMAIN } from '../harness/kubernetes/dns.ts'
import { cannotMakeNetworks } from '../harness/own-network.ts'
import { IsrLoad } from './isr-load.ts'
import { Release } from './release.ts'

const POLL = { timeout: TIMEOUT_MS, interval: 1000 }
const nodeSelectorTerms = [{ matchExpressions: [{ key: 'disk', operator: 'Exists' }] }]
const VALUES = {
  controllers: { replicas: 3, resources: { requests: { cpu: '100m' } } },
  rack: { enabled: true },
  external: { enabled: true, type: 'NodePort', domain: EXTERNAL_DOMAIN },
  affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
  config: { 'super.users': 'User:ops' },
}

const cluster = new Kubernetes()
const release = new Release(cluster)
const load = new IsrLoad()
let kafka: Kafka

const allReady = () => cluster.awaitPods('ready', 'ready', 'ready', 'ready', 'ready', 'ready')

async function connectFromOutside(
  mechanism: 'plain' | 'scram-sha-512',
  username: string,
  password: string,
): Promise<Kafka> {
  return new Kafka({
    brokers: [`kafka.${EXTERNAL_DOMAIN}:30090`],
    tls: { ca: await release.ca('kafka-external-ca') },
    sasl: { mechanism, username, password },
    logger: 'error',
  })
}

async function voters(): Promise<number[]> {
  return (await kafka.admin().cluster.quorum()).voters.map(({ nodeId }) => nodeId).toSorted((a, b) => a - b)
}

describe.skipIf(cannotMakeNetworks() !== null)('a production release', () => {
  beforeAll(() => cluster.start())
  beforeEach(({ onTestFailed }) => onTestFailed(() => cluster.printLogs()))
  afterAll(() => cluster.removeContainers())

  test('controllers form their quorum, and brokers wait for a machine that fits their affinity', async () => {
    await cluster.kubectl(`label node ${NODE_NAME} topology.kubernetes.io/zone=west-1`)
    await release.apply(VALUES)
    await cluster.awaitPods('pending', 'pending', 'pending', 'ready', 'ready', 'ready')
    await cluster.kubectl(`label node ${NODE_NAME} disk=ssd`)
    await allReady()
    expect(await cluster.kubectl('exec kafka-0 -- cat /proc/1/cmdline')).toContain('--max-old-space-size=1024')
  })

  test('an external client sees the address and zone of each broker, and cannot use PLAIN', async () => {
    await using internal = await release.connect()
    await internal.admin().users.setPassword('ops', { password: 'ops-secret', mechanism: 'scram-sha-512' })
    kafka = await connectFromOutside('scram-sha-512', 'ops', 'ops-secret')
    await expect.poll(voters, POLL).toEqual([1000, 1001, 1002])
    const { brokers } = await kafka.admin().cluster.describe()
    expect(brokers.map(({ host, port, rack }) => `${host}:${port} ${rack}`).sort()).toEqual(
      [0, 1, 2].map((id) => `kafka-${id}.${EXTERNAL_DOMAIN}:${30091 + id} west-1`),
    )
    await load.createTopic(kafka)
    await using admin = await connectFromOutside('plain', 'admin', await release.adminPassword())
    await expect(admin.admin().topics.list()).rejects.toThrow(/mechanism/i)
  })

  test('both pools restart under external load, and keep the certificate', () =>
    load.during(kafka, async () => {
      await release.apply({ config: { 'num.partitions': 2 } })
      await cluster.kubectl('rollout status statefulset kafka-controller')
      await cluster.kubectl('rollout status statefulset kafka')
      await allReady()
    }))

  test('a controller is added and removed, but the quorum cannot be abandoned', async () => {
    await expect(release.apply({ controllers: { replicas: 0 } })).rejects.toThrow('cannot switch')
    await release.apply({ controllers: { replicas: 4 } })
    await expect.poll(voters, POLL).toEqual([1000, 1001, 1002, 1003])
    await expect(release.apply({ controllers: { replicas: 3 } })).rejects.toThrow('would stop voters')
    await cluster.kubectl('scale statefulset kafka-controller --replicas=3')
    await allReady()
    await release.ottla('cluster remove-node 1003 --yes')
    await release.apply({ controllers: { replicas: 3 } })
    expect(await voters()).toEqual([1000, 1001, 1002])
  })

  test('an uninstall does not wait for the grace period', async () => {
    await kafka.close()
    await cluster.helm(['uninstall', 'kafka'])
    await cluster.awaitPods()
  })
})
