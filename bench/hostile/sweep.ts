/**
 * Fills each array of a sample request per API to its limit, with and without permissions:
 * `npm run fuzz:requests -- [--oldest] [--profile DIR] [API...]`.
 * Random inputs rarely reach these extremes. Prints the stalls, and fails if the broker exits or hangs. Linux only.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { parseArgs } from 'node:util'
import { Kafka } from '@ottla/client'
import { runCommand, sleep, startChild, stopChild, until } from '../../interop/harness/process.ts'
import { currentBundle } from '../../tools/command.mjs'
import { freePort } from '../../tools/free-port.mjs'
import { REQUEST_TYPES, widestRequests } from './requests.ts'
import { sendBytes } from './sockets.ts'

const TARGET_STALL_MS = 100
const RESPONSE_TIMEOUT_MS = 2000
const HANG_TIMEOUT_MS = 20_000
/** The ACLs allow everything from one loopback address, and nothing from the other. */
const SENDERS = { denied: '127.0.0.2', allowed: '127.0.0.1' }

const { values, positionals } = parseArgs({
  options: { profile: { type: 'string' }, oldest: { type: 'boolean', default: false } },
  allowPositionals: true,
})
const command = join(await currentBundle(), 'command.js')
const stalls: number[] = []

async function startBroker(dir: string, port: number, api: string) {
  const config = join(dir, 'server.properties')
  const properties = `process.roles=broker,controller
node.id=1
log.dirs=${join(dir, 'data')}
listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${port + 1}
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=127.0.0.1:${port + 1}
offsets.topic.replication.factor=1
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
allow.everyone.if.no.acl.found=true
`
  writeFileSync(config, properties)
  await runCommand(process.execPath, [
    command,
    'storage',
    'format',
    '-t',
    'AAAAAAAAAAAAAAAAAAAAAQ',
    '-c',
    config,
    '--standalone',
  ])
  const profile = values.profile === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${join(values.profile, api)}`]
  const probe = ['--import', join(import.meta.dirname, 'probe.mjs')]
  const broker = startChild(process.execPath, [...profile, ...probe, command, 'start', '-c', config], {}, dir)
  await until(
    'the broker',
    HANG_TIMEOUT_MS,
    () => broker.output().includes(' ready in ') || undefined,
    () => broker.output(),
  )
  return broker
}

/** Each API gets a new broker, because many requests leave state behind. */
async function sweep(api: string, dir: string): Promise<void> {
  const port = await freePort(2)
  const address = `127.0.0.1:${port}`
  const broker = await startBroker(dir, port, api)
  let stallMs = 0
  createInterface({ input: broker.process.stdout }).on('line', (line) => {
    stallMs = Math.max(stallMs, Number(/^stall (\S+)/.exec(line)?.[1] ?? 0))
  })
  await using kafka = new Kafka({ brokers: [address], logger: 'error' })
  const admin = kafka.admin()
  let input = `the setup of ${api}`
  try {
    await admin.topics.create({ name: 'plain', partitions: 1 })
    await admin.groups.committed('creates-the-offsets-topic')
    const grant = { principal: 'User:ANONYMOUS', host: SENDERS.allowed, operation: 'all' } as const
    const resources = ['topic', 'group', 'transactional-id', 'cluster'] as const
    await admin.acls.create(
      resources.map((resource) => ({ ...grant, resource, name: resource === 'cluster' ? 'kafka-cluster' : '*' })),
    )
    const requests = [...widestRequests(api, values.oldest)]
    for (const [sender, localAddress] of Object.entries(SENDERS)) {
      for (const { description, frame } of requests) {
        input = `${sender} ${description}`
        stallMs = 0
        await sendBytes(address, frame, RESPONSE_TIMEOUT_MS, localAddress)
        await admin.offsets.list('plain', 'end', { totalTimeoutMs: HANG_TIMEOUT_MS })
        await sleep(5)
        stalls.push(stallMs)
        if (stallMs > TARGET_STALL_MS) console.log(`${stallMs.toFixed(0).padStart(6)} ms ${input}`)
      }
    }
  } catch (error) {
    console.log(`FAILED after ${input}: ${broker.ended() ? 'the broker has exited' : (error as Error).message}`)
    broker.process.kill('SIGKILL')
    process.exitCode = 1
  }
  await stopChild(broker)
}

for (const api of positionals.length > 0 ? positionals.map((name) => `${name}Request`) : REQUEST_TYPES) {
  if (widestRequests(api, values.oldest).next().done === true) continue
  const dir = mkdtempSync(join(tmpdir(), 'ottla-sweep-'))
  await sweep(api, dir).finally(() => rmSync(dir, { recursive: true, force: true }))
}
const missed = stalls.filter((stallMs) => stallMs > TARGET_STALL_MS).length
console.log(
  `${missed} of ${stalls.length} requests stalled the broker for more than ${TARGET_STALL_MS} ms of CPU time.`,
)
