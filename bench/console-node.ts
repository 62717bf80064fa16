/** A broker with a topic full of records, for the measurements of the console. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { nodeBinary } from '../interop/harness/cache.ts'
import { type Child, startChild, stopChild, until } from '../interop/harness/process.ts'
import { currentBundle } from '../tools/command.mjs'
import { freePort } from '../tools/free-port.mjs'

/** The topic `events` has so many records. The topic `writes` is empty. */
export const RECORDS = 100_000
const LIMIT_MS = 120_000

export interface ConsoleNode extends AsyncDisposable {
  /** The URL of the console. */
  readonly address: string
  readonly kafka: Kafka
  readonly pid: number
}

/** `storage` are the arguments that say where the data go. */
export async function startConsoleNode(storage: readonly string[]): Promise<ConsoleNode> {
  const node = await start(['dev', ...storage, '--json', '--kafka-port', '0', '--http-port', '0'])
  const ready = await until(
    'ottla dev',
    LIMIT_MS,
    () => /"kafka":"([^"]+)".*"http":"([^"]+)"/.exec(node.output()) ?? undefined,
  )
  return await filled(node, ready[2]!, new Kafka({ brokers: [ready[1]!], logger: 'error' }))
}

/** A broker with passwords and ACLs, whose data are in `dir`. Its console must ask for permissions. */
export async function startNodeWithLogin(dir: string): Promise<ConsoleNode> {
  const [port, controllerPort, httpPort] = [await freePort(), await freePort(), await freePort()]
  const file = join(dir, 'server.properties')
  writeFileSync(
    file,
    `process.roles=broker,controller
node.id=1
controller.quorum.bootstrap.servers=127.0.0.1:${controllerPort}
controller.listener.names=CONTROLLER
log.dirs=${join(dir, 'data')}
offsets.topic.replication.factor=1
listeners=SASL_PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}
listener.security.protocol.map=SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
inter.broker.listener.name=SASL_PLAINTEXT
sasl.enabled.mechanisms=PLAIN
sasl.mechanism.inter.broker.protocol=PLAIN
listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="secret" user_admin="secret";
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:admin;User:ANONYMOUS
ottla.http.address=127.0.0.1:${httpPort}
`,
  )
  const node = await start(['start', '-c', file])
  await until(
    'ottla start',
    LIMIT_MS,
    () => node.output().includes('/metrics') || undefined,
    () => node.output(),
  )
  const sasl = { mechanism: 'plain', username: 'admin', password: 'secret' } as const
  return await filled(
    node,
    `http://admin:secret@127.0.0.1:${httpPort}`,
    new Kafka({ brokers: [`127.0.0.1:${port}`], sasl, logger: 'error' }),
  )
}

async function start(args: readonly string[]): Promise<Child> {
  return startChild(nodeBinary, [join(await currentBundle(), 'command.js'), ...args])
}

async function filled(node: Child, address: string, kafka: Kafka): Promise<ConsoleNode> {
  await writeRecords(kafka)
  const stop = async (): Promise<void> => {
    await kafka.close()
    await stopChild(node)
  }
  return { address, kafka, pid: node.process.pid!, [Symbol.asyncDispose]: stop }
}

async function writeRecords(kafka: Kafka): Promise<void> {
  await kafka.admin().topics.create([
    { name: 'events', partitions: 6 },
    { name: 'writes', partitions: 1 },
  ])
  const producer = kafka.producer()
  for (let at = 0; at < RECORDS; at += 1000) {
    const records = Array.from({ length: 1000 }, (_, n) => {
      const value = { id: at + n, status: 'paid', total: n / 7, customer: { country: 'DE' }, note: 'x'.repeat(200) }
      return { key: `key-${at + n}`, value: JSON.stringify(value) }
    })
    await producer.sendBatch('events', records)
  }
}
