/**
 * `ottla start --brokers N` with real processes.
 *
 * @module-tag heavy
 */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { randomUuid } from '@ottla/base'
import { Kafka } from '@ottla/client'
import { NodeRandom } from '@ottla/server'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { failureOf, Ottla, ottla, removeScratch, scratchDir, takenPort } from '../child.test-support.ts'

const WAIT = { timeout: 90_000, interval: 200 }
const TIMEOUT_MS = 400_000

afterAll(removeScratch)

async function freePorts(count: number): Promise<number[]> {
  const taken = await Promise.all(Array.from({ length: count }, takenPort))
  await Promise.all(taken.map(({ server }) => new Promise((resolve) => server.close(resolve))))
  return taken.map(({ port }) => port)
}

/** The listener has port 0, because the ports above a free one may be taken. */
async function createMachine(id: number, controllerPorts: readonly number[], extra = '') {
  const dir = scratchDir()
  const [file, data] = [join(dir, 'server.properties'), join(dir, 'data')]
  const [httpPort] = await freePorts(1)
  writeFileSync(
    file,
    `process.roles=broker,controller
node.id=${id}
listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:${controllerPorts[id - 1]}
controller.listener.names=CONTROLLER
controller.quorum.voters=${controllerPorts.map((port, index) => `${index + 1}@127.0.0.1:${port}`).join()}
log.dirs=${data}
ottla.http.address=127.0.0.1:${httpPort}
${extra}`,
  )
  const get = async (path: string) => await (await fetch(`http://127.0.0.1:${httpPort}${path}`)).text()
  const start = async (brokers: number, env: Record<string, string> = {}) => {
    const command = new Ottla(['start', '-c', file, '--brokers', String(brokers)], { env })
    onTestFinished(async () => {
      command.child.kill('SIGKILL')
      await command.ended
    })
    await command.says(`node ${id + (brokers - 1) * 10_000} ready`)
    return command
  }
  return { file, data, get, start }
}

const addressOf = ({ out }: Ottla): string => /PLAINTEXT:\/\/([^,]+)/.exec(out)![1]!

function clientOf(...commands: Ottla[]): Kafka {
  const kafka = new Kafka({ brokers: commands.map(addressOf) })
  onTestFinished(() => kafka.close())
  return kafka
}

/** The process id and command line of each child. */
function childrenOf({ child }: Ottla): { pid: number; line: string }[] {
  const lines = execFileSync('pgrep', ['-a', '-P', String(child.pid)], { encoding: 'utf8' })
    .trim()
    .split('\n')
  return lines.map((line) => ({ pid: Number.parseInt(line, 10), line }))
}

async function produce(command: Ottla, topic: string, count: number): Promise<void> {
  const producer = new Ottla(['produce', topic, '-b', addressOf(command), '--key-delimiter', ':'])
  producer.child.stdin!.end(Array.from({ length: count }, (_, n) => `key-${n}:${n}\n`).join(''))
  expect(await producer.ended).toMatchObject({ code: 0 })
}

async function countRecords(command: Ottla, topic: string): Promise<number> {
  const { out } = await ottla(['consume', topic, '-e', '-b', addressOf(command)])
  return out.split('\n').length - 1
}

async function stop(command: Ottla): Promise<void> {
  command.child.kill('SIGTERM')
  expect((await command.ended).code, command.err).toBe(0)
}

it('grows a single broker, restarts killed brokers, and abandons no data', { timeout: TIMEOUT_MS }, async () => {
  const { file, data, get, start } = await createMachine(1, await freePorts(1))
  const single = await start(1)
  await produce(single, 'before', 50)
  await stop(single)

  const grown = await start(3, { NODE_OPTIONS: '--max-old-space-size=900' })
  const admin = clientOf(grown).admin()
  expect(await countRecords(grown, 'before')).toBe(50)
  await expect(admin.topics.create({ name: 'copies', replicationFactor: 2 })).rejects.toThrow('allow.shared.replicas')
  await admin.topics.create({ name: 'after', partitions: 6 })
  await produce(grown, 'after', 200)
  expect(await get('/readyz')).toBe('ready\n')
  const metrics = (await get('/metrics')).split('\n')
  const types = metrics.filter((line) => line.startsWith('# TYPE'))
  expect(new Set(types).size).toBe(types.length)
  expect(metrics.filter((line) => /^\w/.test(line) && !line.includes('broker_id="'))).toEqual([])
  expect(metrics.filter((line) => line.startsWith('kafka_server_replicamanager_leadercount'))).toHaveLength(3)

  for (const id of [20_001, 1]) {
    const { pid, line } = childrenOf(grown).find((child) => child.line.includes(`supervised-broker ${id} `))!
    expect(line).toContain('--max-old-space-size=300')
    process.kill(pid, 'SIGKILL')
    await vi.waitFor(() => expect(grown.err).toContain(`broker ${id} exited (SIGKILL); restarting it`), WAIT)
    if (id !== 1) {
      expect(await get('/readyz')).toContain(`broker ${id}`)
      expect(await get('/healthz')).toBe('ok\n')
    }
    await vi.waitFor(async () => expect(await get('/readyz')).toBe('ready\n'), WAIT)
  }

  // The children share the supervisor's output, so it closes only when all of them have ended.
  grown.child.kill('SIGKILL')
  await grown.ended
  expect(await failureOf(['start', '-c', file])).toMatch(/would not start.*--brokers 3/)
  expect(await failureOf(['start', '-c', file, '--brokers', '2'])).toContain('broker 20001 would not start')
  const last = join(data, 'ottla.broker.20001')
  renameSync(last, `${data}.away`)
  expect(await failureOf(['start', '-c', file, '--brokers', '3'])).toContain('mount it')
  expect(existsSync(last)).toBe(false)
  renameSync(`${data}.away`, last)

  const identity = join(last, 'meta.properties')
  writeFileSync(identity, readFileSync(identity, 'utf8').replace('node.id=20001', 'node.id=7'))
  const refused = await ottla(['start', '-c', file, '--brokers', '3'])
  expect(refused.err).toContain(`ottla storage restore-identity --broker 20001 -c ${file}`)
  expect(await ottla(['storage', 'restore-identity', '--broker', '20001', '-c', file, '-y'])).toMatchObject({ code: 0 })
  expect(await failureOf(['storage', 'info', '--broker', '20002', '-c', file])).toContain('no broker 20002')

  const again = await start(3)
  expect(await countRecords(again, 'after')).toBe(200)
  expect(await ottla(['cluster', 'drain', '10001', '20001', '--yes', '-b', addressOf(again)])).toMatchObject({
    code: 0,
  })
  await stop(again)
  expect(again.err.match(/ stopped broker_id=\d+/g)!.at(-1)).toBe(' stopped broker_id=1')
  expect(existsSync(join(last, '.kafka_cleanshutdown'))).toBe(true)
  const shrunk = await start(1)
  expect(await countRecords(shrunk, 'after')).toBe(200)
  await stop(shrunk)

  // A rebuild from the first broker's partitions alone would turn those of the others into strays.
  writeFileSync(join(data, '__cluster_metadata-0', '00000000000000000000.log'), Buffer.alloc(4096, 7))
  expect((await ottla(['storage', 'accept-loss', '--dry-run', '-c', file])).err).toContain('other brokers hold')
})

it('keeps three replicas on three machines, and survives the loss of one', { timeout: TIMEOUT_MS }, async () => {
  const ports = await freePorts(3)
  const settings =
    'default.replication.factor=3\nmin.insync.replicas=2\nnum.partitions=12\nottla.safe.shutdown.timeout.ms=600000'
  const machines = await Promise.all([1, 2, 3].map((id) => createMachine(id, ports, settings)))
  const clusterId = randomUuid(new NodeRandom())
  const format = (file: string) => ottla(['storage', 'format', `--cluster-id=${clusterId}`, '-c', file])
  await Promise.all(machines.map(({ file }) => format(file)))
  const [a, b, c] = (await Promise.all(machines.map(({ start }) => start(2)))) as [Ottla, Ottla, Ottla]
  await produce(a, 'orders', 200)
  const [orders] = await clientOf(a, b).admin().topics.describe('orders')
  const replicas = orders!.partitions.map((partition) => partition.replicas)
  expect(replicas.map((ids) => ids.map((id) => id % 10_000).sort((x, y) => x - y))).toEqual(Array(12).fill([1, 2, 3]))
  expect(new Set(replicas.flat()).size).toBe(6)

  c.child.kill('SIGKILL')
  await c.ended
  await produce(a, 'orders', 200)
  expect(await countRecords(a, 'orders')).toBe(400)

  rmSync(machines[2]!.data, { recursive: true })
  await format(machines[2]!.file)
  const replaced = await machines[2]!.start(2)
  await vi.waitFor(async () => expect(await machines[2]!.get('/readyz')).toBe('ready\n'), WAIT)
  await Promise.all([a, b, replaced].map(stop))
})
