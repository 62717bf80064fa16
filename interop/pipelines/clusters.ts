// The clusters on which pipelines run.
import { randomBytes } from 'node:crypto'
import { appendFileSync, mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka, readClientProperties } from '@ottla/client'
import { freePort } from '../../tools/free-port.mjs'
import { rootDir } from '../harness/cache.ts'
import { type Child, killChild, stopChild, until } from '../harness/process.ts'
import { freshStart, ottlaChild, runOttla } from '../harness/targets/ottla.ts'
import { propertiesText } from '../harness/targets/properties.ts'
import type { Target as Broker } from '../harness/targets/target.ts'

const START_TIMEOUT_MS = 120_000
const SERVICES = ['registry', 'connect', 'sql']

type Settings = Readonly<Record<string, string | number>>

export type Part = Pick<Broker, 'crash' | 'kill' | 'stop' | 'output'>

export interface Cluster {
  readonly dir: string
  /** Connected as an administrator. */
  readonly kafka: Kafka
  readonly brokers: readonly Part[]
  /** The password of every user, if the cluster requires one. */
  readonly password?: string
  /** The client properties of a service, or of the administrator. */
  propertiesOf(service?: string): string
}

/** Starts a process, and resolves once `isReady` is true. A crash starts it again in the same way. */
export async function startPart(
  name: string,
  spawn: () => Child,
  isReady: (child: Child) => boolean | Promise<boolean>,
): Promise<Part> {
  const children: Child[] = []
  const start = async (): Promise<void> => {
    const child = spawn()
    children.push(child)
    const probe = async (): Promise<true | undefined> => {
      if (child.ended()) throw new Error(`${name} exited: ${child.output()}`)
      return (await isReady(child)) || undefined
    }
    await until(`${name} is ready`, START_TIMEOUT_MS, probe, () => child.output())
  }
  const kill = (): Promise<void> => killChild(children.at(-1)!)
  await start()
  return {
    kill,
    stop: () => stopChild(children.at(-1)!).then(() => {}),
    crash: () => kill().then(start),
    output: () => children.map((child) => child.output()).join('\nkill -9\n'),
  }
}

/** A mirror refuses a source with its own id. The first byte keeps the id from beginning with a hyphen. */
function newClusterId(): string {
  return randomBytes(16).fill(0, 0, 1).toString('base64url')
}

export async function singleBroker(settings: Settings): Promise<Cluster> {
  const broker = await freshStart(settings, newClusterId())
  return {
    dir: broker.dir,
    kafka: new Kafka({ brokers: [broker.bootstrap], logger: 'error' }),
    brokers: [broker],
    propertiesOf: () => `bootstrap.servers=${broker.bootstrap}\n`,
  }
}

/** Three nodes from `ottla secure init`. Each service has its own user, with the ACLs that the Helm chart grants. */
export async function securedCluster(settings: Settings): Promise<Cluster> {
  const dir = mkdtempSync(join(tmpdir(), 'interop-ottla-'))
  const secure = join(dir, 'secure')
  const ports = [await freePort(3), await freePort(3), await freePort(3)]
  await runOttla(['secure', 'init', ...ports.map((port) => `localhost:${port}`), '--dir', secure])
  const brokers = await Promise.all(
    ['node-1', 'node-2', 'node-3'].map((name) => {
      const overrides = propertiesText({ ...settings, 'ottla.http.address': '127.0.0.1:0' })
      appendFileSync(join(secure, name, 'server.properties'), `\n${overrides}`)
      const spawn = (): Child => ottlaChild(['start', '-c', 'server.properties'], join(secure, name))
      return startPart(name, spawn, (child) => child.output().includes(' ready in '))
    }),
  )

  const adminFile = join(secure, 'client.properties')
  const admin = readFileSync(adminFile, 'utf8')
  const password = /password="(.*)"/.exec(admin)![1]!
  const kafka = new Kafka({ ...(await readClientProperties(adminFile)), logger: 'error' })
  for (const user of SERVICES.map((service) => `ottla-${service}`)) {
    await kafka.admin().users.setPassword(user, { password, mechanism: 'scram-sha-512' })
    const acls = join(rootDir, 'deploy', 'helm', 'accounts', `${user}.yaml`)
    await runOttla(['apply', '--file', acls, '--config', adminFile, '--yes'])
  }
  const grant = 'acl add create read write describe-configs --user ottla-connect --topic *'
  await runOttla([...grant.split(' '), '--config', adminFile])
  return {
    dir,
    kafka,
    brokers,
    password,
    propertiesOf: (service) =>
      service === undefined ? admin : admin.replace('username="admin"', `username="ottla-${service}"`),
  }
}
