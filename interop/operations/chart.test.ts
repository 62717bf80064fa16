// Static checks of the Helm chart and the plain manifest. `kubernetes.test.ts` runs them.
import { expect, test } from 'vitest'
import {
  CHART,
  CONSOLE_CHART,
  dataOf,
  helm,
  parseManifests,
  plainManifests,
  renderChart,
  withManifests,
} from './manifests.ts'

const MONITORING = [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'monitoring' } } }]
const ENABLED = { enabled: true }
const SERVICES = { registry: ENABLED, connect: ENABLED, gateway: ENABLED, sql: ENABLED }
const OWN_VALUES = {
  replicas: 5,
  imagePullSecrets: [{ name: 'registry' }],
  config: { 'log.segment.bytes': 1 << 30, 'auto.create.topics.enable': false, 'compression.type': 'zstd' },
  tls: { existingSecret: 'own-tls', subject: 'CN=kafka,O=Shop' },
  admin: { existingSecret: 'own-admin' },
  networkPolicy: { clients: [], http: MONITORING },
  metrics: { existingSecret: 'own-metrics', scrapers: [] },
  storage: { className: 'fast' },
  services: { ...SERVICES, existingSecret: 'own-services' },
  nodeSelector: { disk: 'ssd' },
  tolerations: [{ key: 'kafka', operator: 'Exists' }],
}

function validate(yaml: string): void {
  withManifests(
    yaml,
    "import kubernetes_validate\nfor one in manifests: kubernetes_validate.validate(one, '1.37', strict=True)",
  )
}

function ingressOf(yaml: string): unknown {
  return parseManifests(yaml).find(({ kind }) => kind === 'NetworkPolicy')?.spec?.ingress
}

test('helm lint finds nothing', () => {
  expect(helm('lint', '--strict', CHART)).toContain('0 chart(s) failed')
})

test('all manifests fit the schemas of Kubernetes', () => {
  for (const yaml of [renderChart(), renderChart(OWN_VALUES), plainManifests()]) validate(yaml)
  expect(() => validate(renderChart({ resources: { limit: {} } }))).toThrow(/'limit' was unexpected/)
})

test('the chart refuses wrong values', () => {
  expect(() => renderChart({ replicas: 2 })).toThrow(/replicas/)
  expect(() => renderChart({ tls: { secret: 'own-tls' } })).toThrow(/'secret' not allowed/)
  expect(() => renderChart({ tls: { subject: 'CN=kafka' } })).toThrow(/set tls.existingSecret too/)
})

test('the production options fit the schemas of Kubernetes', () => {
  const podAnnotations = { team: 'platform' }
  const yaml = renderChart({
    controllers: { replicas: 3, podAnnotations },
    rack: ENABLED,
    external: { ...ENABLED, domain: 'example.com', sourceRanges: ['10.0.0.0/8'], annotations: { internal: 'true' } },
    services: { registry: { ...ENABLED, podAnnotations } },
    env: [{ name: 'TZ', value: 'UTC' }],
    priorityClassName: 'high',
    podAnnotations,
  })
  validate(yaml)
  expect(yaml.match(/team: platform/g)).toHaveLength(3)
  expect(yaml.match(/type: LoadBalancer/g)).toHaveLength(4)
  expect(() => renderChart({ external: ENABLED })).toThrow('external.domain is required')
})

test('several brokers per pod get their ports opened, and declare their node as the machine', () => {
  const yaml = renderChart({ brokersPerPod: 3, controllers: { replicas: 3 } })
  validate(yaml)
  expect(yaml.match(/KAFKA_OTTLA_MACHINE_BROKERS\s+value: "3"/g)).toHaveLength(1)
  expect(yaml).toMatch(/KAFKA_OTTLA_MACHINE_NAME\s+valueFrom:\s+fieldRef:\s+fieldPath: spec.nodeName/)
  expect(JSON.stringify(ingressOf(yaml))).toContain('[{"port":9092},{"port":9192},{"port":9292}]')
  expect(renderChart()).not.toContain('KAFKA_OTTLA_MACHINE')
  const external = { ...ENABLED, domain: 'example.com' }
  expect(() => renderChart({ brokersPerPod: 2, external })).toThrow('set brokersPerPod to 1')
  expect(() => renderChart({ config: { 'ottla.machine.brokers': 2 } })).toThrow('the chart manages')
})

test('no key of config is silently overridden', () => {
  expect(renderChart({ config: { 'super.users': 'User:ops' } })).toContain('"User:admin;User:CN=node;User:ops"')
  for (const key of ['listeners', 'ssl.client.auth', 'controller.quorum.bootstrap.servers', 'broker.rack']) {
    expect(() => renderChart({ rack: ENABLED, config: { [key]: 'x' } })).toThrow(`remove ${key} from config`)
  }
})

test('the safe shutdown timeout follows the grace period', () => {
  expect(renderChart({ terminationGracePeriodSeconds: 7200 })).toMatch(/SAFE_SHUTDOWN_TIMEOUT_MS\s+value: "7140000"/)
  expect(renderChart({ terminationGracePeriodSeconds: 60 })).not.toContain('SAFE_SHUTDOWN')
  expect(() => renderChart({ config: { 'ottla.safe.shutdown.timeout.ms': 1 } })).toThrow(/terminationGracePeriod/)
})

test('only the nodes reach the ports of the nodes, and an empty list allows nobody', () => {
  const from = (matchLabels: object): object => ({ from: [{ podSelector: { matchLabels } }] })
  const name = { 'app.kubernetes.io/name': 'ottla' }
  const nodes = from({ ...name, 'app.kubernetes.io/instance': 'kafka' })
  const clients = { from: [{ podSelector: {} }], ports: [{ port: 9092 }] }
  const services = {
    ...clients,
    ...from({ 'app.kubernetes.io/name': 'ottla-client', 'app.kubernetes.io/instance': 'kafka' }),
  }
  expect(ingressOf(renderChart())).toEqual([nodes, services, clients])
  expect(ingressOf(renderChart(OWN_VALUES))).toEqual([nodes, services, { from: MONITORING, ports: [{ port: 8080 }] }])
  expect(ingressOf(plainManifests())).toEqual([from(name), { ...clients, ports: [{ port: 9092 }, { port: 8080 }] }])
})

test('each installation has its own password and key, unless it brings Secrets', () => {
  const [one, other] = [parseManifests(renderChart()), parseManifests(renderChart())]
  for (const name of ['kafka-admin', 'kafka-metrics', 'kafka-tls']) {
    expect(dataOf(one, 'Secret', name)).not.toEqual(dataOf(other, 'Secret', name))
  }
  expect(dataOf(one, 'ConfigMap', 'kafka-ca')).toEqual({ 'ca.crt': dataOf(one, 'Secret', 'kafka-tls')['ca.crt'] })
  const own = renderChart(OWN_VALUES)
  expect(own).not.toMatch(/kind: Secret|kafka-admin|kafka-metrics|kafka-tls/)
  expect(renderChart(OWN_VALUES)).toBe(own)
})

test('values of all types become lines of server.properties', () => {
  const file = dataOf(parseManifests(renderChart(OWN_VALUES)), 'ConfigMap', 'kafka-config')['server.properties']!
  expect(file.trim().split('\n').slice(1)).toEqual([
    'auto.create.topics.enable=false',
    'compression.type=zstd',
    'default.replication.factor=3',
    'log.segment.bytes=1073741824',
    'min.insync.replicas=2',
    expect.stringMatching(/^controller.quorum.bootstrap.servers=kafka-0.*kafka-4/),
  ])
})

test('single sign-on enables OAUTHBEARER, mounts the client secret, and routes browsers to one node', () => {
  const issuer = { 'ottla.console.oidc.issuer': 'https://login.example.com' }
  const config = {
    ...issuer,
    'ottla.console.oidc.client.id': 'console',
    'ottla.console.oidc.public.url': 'https://kafka.example.com',
    'sasl.oauthbearer.jwks.endpoint.url': 'https://login.example.com/keys',
    'sasl.oauthbearer.expected.issuer': 'https://login.example.com',
    'sasl.oauthbearer.expected.audience': 'kafka',
  }
  const oidc = { existingSecret: 'own-oidc' }
  const yaml = renderChart({ config, oidc })
  validate(yaml)
  for (const text of ['PLAIN,OAUTHBEARER', 'secretName: "own-oidc"', 'pod-name: kafka-0']) expect(yaml).toContain(text)
  const denied = 'User:admin;User:CN=node;User:ottla-registry;User:ottla-connect;User:ottla-sql;User:ottla-gateway'
  expect(yaml).toContain(`"${denied}"`)
  expect(renderChart({ config: { ...config, 'ottla.oauthbearer.denied.principals': 'User:etl' } })).toContain(
    `"${denied};User:etl"`,
  )
  expect(yaml).toMatch(/DENY_LOCAL_USERS\s+value: "true"/)
  const optedOut = renderChart({ config: { ...config, 'ottla.oauthbearer.deny.local.users': false } })
  expect(optedOut).not.toMatch(/DENY_LOCAL_USERS\s+value: "true"/)
  expect(renderChart()).not.toMatch(/,OAUTHBEARER|name: oidc/)
  expect(() => renderChart({ config: issuer })).toThrow(/needs ottla.console.oidc.client.id/)
  expect(() => renderChart({ oidc })).toThrow(/needs ottla.console.oidc.issuer/)
})

test("the console's chart fits the schemas of Kubernetes, and requires a login and TLS", () => {
  expect(helm('lint', '--strict', CONSOLE_CHART, `--values=${CONSOLE_CHART}/ci/lint-values.yaml`)).toContain(
    '0 chart(s) failed',
  )
  const clusters = { prod: { 'bootstrap.servers': 'kafka:9092', 'request.timeout.ms': 30_000_000 } }
  const oidc = { issuer: 'https://login.example', 'public.url': 'https://tools.example/kafka' }
  const ingress = { host: 'tools.example', className: 'nginx', tlsSecret: 'tools' }
  const render = (values: object): string => renderChart({ clusters, ...values }, CONSOLE_CHART)
  const behindProxy = render({ oidc, ingress, trustedProxies: ['10.0.0.0/8'] })
  validate(behindProxy)
  validate(render({ existingSecret: 'console', usersKey: 'users', certificateKey: 'tls.pem', ingress }))
  expect(behindProxy).toContain('path: "/kafka"')
  expect(dataOf(parseManifests(behindProxy), 'ConfigMap', 'kafka')['profiles.json']).toContain('"30000000"')
  expect(() => render({ oidc })).toThrow('needs TLS')
  expect(() => render({ trustedProxies: ['10.0.0.0/8'] })).toThrow('needs a login')
})
