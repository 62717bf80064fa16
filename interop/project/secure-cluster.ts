// Three nodes from `ottla secure init`, a registry and a worker of Connect, as the README of the shop starts them.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../tools/free-port.mjs'
import { type Env, Terminal } from './terminal.ts'

const OTTLA = 'node_modules/.bin/ottla'
const ADMIN = '--config secure/client.properties'

export interface SecureCluster {
  /** The environment of the administrator, and that of the user `shop`. */
  readonly admin: Env
  readonly shop: Env
  /** The three nodes, and then the services. */
  readonly terminals: readonly Terminal[]
}

export async function startSecureCluster(project: string, database: Env): Promise<SecureCluster> {
  const { brokers, nodes } = await startNodes(project)
  const properties = readFileSync(join(project, 'secure', 'client.properties'), 'utf8')
  const password = /password="(.*)"/.exec(properties)![1]!
  const [registryPort, connectPort] = [await freePort(), await freePort()]
  const common = { ...database, LOCAL_SECRET: 'demo', NODE_EXTRA_CA_CERTS: join(project, 'secure', 'ca.pem') }
  const admin = {
    ...common,
    OTTLA_REGISTRY: `https://admin:${password}@localhost:${registryPort}`,
    OTTLA_CONNECT: `http://admin:${password}@127.0.0.1:${connectPort}`,
  }
  const start = (args: string): Terminal => new Terminal(`${OTTLA} ${args}`, project, admin)
  const allowed = `${database['PGHOST']}:${database['PGPORT']},localhost:${registryPort}`
  const worker = `${properties}ottla.connector.allowed.addresses=${allowed}\n`
  writeFileSync(join(project, 'secure', 'worker.properties'), worker)
  const https = '--host localhost --certificate secure/node-1/node.pem'
  const registry = start(`registry ${ADMIN} --port ${registryPort} ${https}`)
  const connect = start(`connect start --config secure/worker.properties --port ${connectPort}`)
  await registry.prints([`…https://localhost:${registryPort}…`])
  await connect.prints([`…http://127.0.0.1:${connectPort}…`])
  const user = `--entity-type users --entity-name shop --add-config 'SCRAM-SHA-512=[password=shop-secret]'`
  const cluster = `--bootstrap-server ${brokers} --command-config secure/client.properties`
  await start(`kafka configs ${cluster} --alter ${user}`).succeeds()
  const shop = {
    ...common,
    OTTLA_BROKERS: brokers,
    OTTLA_REGISTRY: `https://shop:shop-secret@localhost:${registryPort}`,
    KAFKA_USER: 'shop',
    KAFKA_PASSWORD: 'shop-secret',
  }
  return { admin, shop, terminals: [...nodes, registry, connect] }
}

async function startNodes(project: string): Promise<{ brokers: string; nodes: Terminal[] }> {
  const addresses: string[] = []
  for (let node = 0; node < 3; node++) addresses.push(`localhost:${await freePort(3)}`)
  await new Terminal(`${OTTLA} secure init ${addresses.join(' ')}`, project, {}).succeeds()
  const command = `../../${OTTLA} start -c server.properties --override ottla.http.address=127.0.0.1:0`
  const nodes = [1, 2, 3].map((id) => new Terminal(command, join(project, 'secure', `node-${id}`), {}))
  for (const node of nodes) await node.prints(['ottla node … ready in …'])
  return { brokers: addresses.join(','), nodes }
}
