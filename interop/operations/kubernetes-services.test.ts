// The Helm chart with all services on a real Kubernetes. Each test builds on the ones before it. Needs root.
import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { Kubernetes } from '../harness/kubernetes/cluster.ts'
import { cannotMakeNetworks } from '../harness/own-network.ts'
import { DeployedPlatform } from './deployed-platform.ts'
import { CERTIFICATE, CONSOLE_USERS, expectConsoleServes } from './hosted-console.ts'
import { CONSOLE_CHART } from './manifests.ts'
import { Release } from './release.ts'

describe.skipIf(cannotMakeNetworks() !== null)('the services of the chart', () => {
  const cluster = new Kubernetes()
  const release = new Release(cluster)
  let platform: DeployedPlatform
  beforeAll(() => cluster.start())
  beforeEach(({ onTestFailed }) => onTestFailed(() => cluster.printLogs()))
  afterAll(() => cluster.removeContainers())

  test('install together with the cluster, and require a login', async () => {
    const [one, two] = [{ enabled: true }, { enabled: true, replicas: 2 }]
    await release.apply({ services: { registry: two, connect: one, gateway: one, sql: two } }, '--wait')
    platform = new DeployedPlatform({
      hostOf: (service) => `kafka-${service}.default.svc`,
      ca: await release.ca('kafka-services-ca'),
      adminPassword: await release.adminPassword(),
      registry: 'kafka-registry:8081',
      ottla: (line) => release.ottla(line),
    })
    await platform.expectLoginRequired()
  })

  test('both registries accept a schema', async () => {
    for (const pod of ['kafka-registry-0', 'kafka-registry-1']) {
      await platform.registerSchema(pod, `${pod}.kafka-services.default.svc`)
    }
  })

  test('work together, and appear in the console', async () => {
    await platform.startQuery()
    await platform.expectOrderCounted()
    await platform.expectConnectorRuns()
    cluster.portForward('kafka-0', 8080)
    await platform.expectConsoleShowsServices()
  })

  test('apply the ACLs of their caller', async () => {
    await using kafka = await release.connect()
    await platform.expectPermissionsApply(kafka)
  })

  test("the console's own chart serves the cluster over TLS, with the passwords in a Secret", async () => {
    const stringData = {
      users: CONSOLE_USERS,
      'console.pem': readFileSync(CERTIFICATE, 'utf8'),
      'kafka-ca.pem': await release.ca('kafka-ca'),
      'kafka-password': await release.adminPassword(),
    }
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'console' }, stringData }
    await cluster.kubectl('create --filename -', JSON.stringify(secret))
    const prod = {
      'bootstrap.servers': 'kafka:9092',
      'security.protocol': 'SASL_SSL',
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.location': '/etc/ottla/secrets/kafka-ca.pem',
      'sasl.mechanism': 'PLAIN',
      'sasl.username': 'admin',
      'config.providers': 'secrets',
      'config.providers.secrets.class': 'org.apache.kafka.common.config.provider.DirectoryConfigProvider',
      // biome-ignore lint/suspicious/noTemplateCurlyInString: a reference to a config provider
      'sasl.password': '${secrets:/etc/ottla/secrets:kafka-password}',
    }
    const values = { existingSecret: 'console', usersKey: 'users', certificateKey: 'console.pem', clusters: { prod } }
    await cluster.helm(['install', 'console', CONSOLE_CHART, '--values=-', '--wait'], JSON.stringify(values))
    await expectConsoleServes('console.default.svc', 'orders')
    await cluster.helm(['uninstall', 'console', '--wait'])
  })

  test('keep three replicas of all their topics', async () => {
    await using kafka = await release.connect()
    const topics = await kafka.admin().topics.list({ internal: true })
    expect(topics.filter(({ partitions }) => partitions[0]!.replicas.length < 3).map(({ name }) => name)).toEqual([])
  })

  test('an upgrade keeps the secrets and the state files of queries', async () => {
    const stateFiles = () =>
      cluster.kubectl('exec kafka-sql-0 -- find /var/lib/kafka/data -name *.mdb -printf %i:%p\\n')
    const [file] = (await stateFiles()).split('\n')
    expect(file).toContain('SALES')
    await release.apply({ services: { sql: { args: ['--set=max.queries=50'] } } }, '--wait')
    await platform.expectOrderCounted()
    expect(await stateFiles()).toContain(file)
  })

  test('uninstall', async () => {
    await cluster.helm(['uninstall', 'kafka'])
    await cluster.awaitPods()
  })
})
