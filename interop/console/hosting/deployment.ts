// `ottla console` as its Helm chart starts it, behind nginx with TLS and a base path, and a default oidc-provider.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readManual } from '@ottla/testing/test-support'
import { currentBundle } from '../../../tools/command.mjs'
import { freePort } from '../../../tools/free-port.mjs'
import { certificatesDir } from '../../harness/cache.ts'
import { type Child, startChild, stopChild, until } from '../../harness/process.ts'
import { freshKafka } from '../../harness/targets/kafka.ts'
import { CERTIFICATE } from '../../operations/hosted-console.ts'
import { CONSOLE_CHART, dataOf, parseManifests, renderChart } from '../../operations/manifests.ts'
import { startIdentityProvider } from '../../security/managed/identity-provider.ts'

const CLUSTERS = ['ottla', 'kafka', 'prod'] as const
const TOKEN_LIFETIME_SECONDS = 10

export interface HostedConsole {
  /** The public URL, with the base path. */
  readonly url: string
  /** The same console behind a proxy that removes the base path. */
  readonly strippedUrl: string
  /** `prod` is Ottla's cluster again, in read-only mode. */
  readonly brokers: Readonly<Record<'ottla' | 'kafka', string>>
  /** The URL of the schema registry of Ottla's cluster. */
  readonly registry: string
  /** The groups of each account. The provider reports them only at its UserInfo endpoint. */
  readonly groups: Map<string, readonly string[]>
  readonly refreshCount: () => number
  readonly output: () => string
}

export async function hostConsole(stack: AsyncDisposableStack): Promise<HostedConsole> {
  const dir = stack.adopt(mkdtempSync(join(tmpdir(), 'interop-hosting-')), (path) => rmSync(path, { recursive: true }))
  const command = join(await currentBundle(), 'command.js')
  const start = (program: string, args: readonly string[], env = {}): Child =>
    stack.adopt(startChild(program, args, env, dir), async (child) => {
      await stopChild(child)
    })
  const waitFor = (child: Child, pattern: RegExp): Promise<string> =>
    until(
      String(pattern),
      60_000,
      () => pattern.exec(child.output())?.[0],
      () => child.output(),
    )
  const dev = start(process.execPath, [command, 'dev', '--memory', '--json', '--kafka-port', '0', '--http-port', '0'])
  const kafka = stack.adopt(await freshKafka('4.4.0'), (started) => started.kill())
  const ottla = JSON.parse(await waitFor(dev, /^\{.*\}$/m)) as Record<'kafka' | 'registry' | 'connect' | 'sql', string>
  const [port, proxyPort, strippingPort] = [await freePort(), await freePort(), await freePort()]
  const url = `https://tools.localhost:${proxyPort}/team/kafka`
  const groups = new Map<string, readonly string[]>()
  const provider = stack.adopt(await startProvider(url, groups), (started) => started.close())
  let refreshCount = 0
  provider.provider.on('grant.success', ({ oidc }: { oidc: { params: { grant_type: string } } }) => {
    if (oidc.params.grant_type === 'refresh_token') refreshCount++
  })
  const services = {
    'bootstrap.servers': ottla.kafka,
    'console.registry.url': ottla.registry,
    'console.connect.url': ottla.connect,
    'console.sql.url': ottla.sql,
  }
  const values = {
    trustedProxies: ['127.0.0.1'],
    // The last option wins, so the test's console stays on loopback.
    args: ['--host=127.0.0.1', `--port=${port}`],
    oidc: {
      issuer: provider.url,
      'client.id': 'console',
      'public.url': url,
      scope: 'profile groups',
      'service.account': true,
      'role.viewer': 'developers',
      'role.editor': 'on-call',
      'role.admin': 'platform',
    },
    clusters: {
      ottla: services,
      prod: { ...services, 'console.read.only': true },
      kafka: { 'bootstrap.servers': kafka.bootstrap },
    },
  }
  const manifests = parseManifests(renderChart(values, CONSOLE_CHART))
  mkdirSync(join(dir, 'ottla'))
  writeFileSync(join(dir, 'ottla', 'profiles.json'), dataOf(manifests, 'ConfigMap', 'kafka')['profiles.json']!)
  const { args } = manifests.find(({ kind }) => kind === 'Deployment')!.spec!.template!.spec.containers[0]!
  const env = { XDG_CONFIG_HOME: dir, NODE_EXTRA_CA_CERTS: join(certificatesDir, 'ca.pem') }
  const child = start(process.execPath, [command, 'console', ...args], env)
  writeFileSync(join(dir, 'nginx.conf'), nginxConfig(port, proxyPort, strippingPort))
  const nginx = start('nginx', ['-p', dir, '-c', 'nginx.conf', '-e', 'stderr'])
  await Promise.all([waitFor(child, /console of prod/), waitFor(nginx, /start worker process/)])
  return {
    url,
    strippedUrl: url.replace(String(proxyPort), String(strippingPort)),
    brokers: { ottla: ottla.kafka, kafka: kafka.bootstrap },
    registry: ottla.registry,
    groups,
    refreshCount: () => refreshCount,
    output: () => child.output(),
  }
}

/** The default policy issues a refresh token only for `offline_access` with `prompt=consent`. */
function startProvider(url: string, groups: HostedConsole['groups']): ReturnType<typeof startIdentityProvider> {
  const pem = readFileSync(CERTIFICATE)
  const client = {
    client_id: 'console',
    token_endpoint_auth_method: 'none',
    grant_types: ['authorization_code', 'refresh_token'],
    redirect_uris: CLUSTERS.map((name) => `${url}/clusters/${name}/api/oidc/callback`),
  }
  const claimsOf = (sub: string): object => ({ sub, name: `Dr. ${sub.toUpperCase()}`, groups: groups.get(sub) ?? [] })
  return startIdentityProvider(
    { key: pem, cert: pem },
    {
      clients: [client],
      claims: { profile: ['name'], groups: ['groups'] },
      findAccount: (_: unknown, sub: string) => ({ accountId: sub, claims: () => claimsOf(sub) }),
      ttl: { AccessToken: TOKEN_LIFETIME_SECONDS },
      features: {},
    },
  )
}

/** The location is the one in docs/operate/console.md. */
function nginxConfig(port: number, proxyPort: number, strippingPort: number): string {
  const guide = readManual('operate/console.md')
  const location = /^location \/kafka\/? \{[^}]+\}/m.exec(guide)![0].replace('/kafka', '/team/kafka')
  const server = (listenPort: number, path: string): string => `server {
    listen 127.0.0.1:${listenPort} ssl;
    ${location.replace('127.0.0.1:8080', `127.0.0.1:${port}${path}`)}
  }`
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`)
  return `daemon off;
    ${process.getuid?.() === 0 ? 'user root;' : ''}
    pid nginx.pid;
    error_log stderr notice;
    events {}
    http {
      access_log off;
      ${temporary.join('\n')}
      ssl_certificate ${CERTIFICATE};
      ssl_certificate_key ${CERTIFICATE};
      ${server(proxyPort, '')}
      ${server(strippingPort, '/')}
    }`
}
