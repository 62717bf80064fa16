/**
 * Recovers clusters whose newest metadata or records survive only outside the remaining controller.
 *
 * @module-tag heavy
 */
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '@ottla/io-node/test-support'
import { afterEach, expect, it, vi } from 'vitest'
import { Ottla, ottla, removeScratch, scratchDir } from '../child.test-support.ts'
import { output, run, runWith } from '../commands.test-support.ts'

vi.setConfig({ testTimeout: 180_000 })

const CLUSTER_ID = 'MkU3OEVBNTcwNTJENDM2Qg'
const WAIT = { timeout: 40_000, interval: 300 }
const running = new Map<number, Ottla>()

async function stop(signal: NodeJS.Signals, ...ids: number[]): Promise<void> {
  for (const id of ids) running.get(id)!.child.kill(signal)
  for (const id of ids) await running.get(id)!.ended
}

afterEach(async () => {
  await stop('SIGKILL', ...running.keys())
  removeScratch()
})

/** Each node has the log directories `a`, which holds the metadata, and `b`. */
async function startCluster(controllers: number[], brokers: number[]) {
  const dir = scratchDir()
  const ids = [...new Set([...controllers, ...brokers])]
  const port = await freePort(2 * ids.length)
  const brokerOf = (id: number) => `127.0.0.1:${port + 2 * id - 2}`
  const controllerOf = (id: number) => `127.0.0.1:${port + 2 * id - 1}`
  const path = (id: number, name: string) => join(dir, `${id}-${name}`)
  const config = (id: number) => ['-c', path(id, 'server.properties')]
  const storage = (id: number, ...args: string[]) => run('storage', ...args, ...config(id))
  const format = (id: number, ...args: string[]) =>
    output('storage', 'format', '-t', CLUSTER_ID, '--ignore-formatted', ...args, ...config(id))
  const start = async (...nodes: number[]) => {
    for (const id of nodes) running.set(id, new Ottla(['start', ...config(id)]))
    for (const id of nodes) await running.get(id)!.says(' ready in ')
  }
  const replaceMetadataDisk = async (id: number) => {
    rmSync(path(id, 'a'), { recursive: true })
    await format(id, controllers.length === 1 ? '--standalone' : '--no-initial-controllers')
  }
  const voters = controllers.map((id) => `${id}@${controllerOf(id)}:${id}kU3OEVBNTcwNTJENDM2Qg`).join()
  for (const id of ids) {
    const listeners = new Map<string, string>()
    if (brokers.includes(id)) listeners.set('broker', `PLAINTEXT://${brokerOf(id)}`)
    if (controllers.includes(id)) listeners.set('controller', `CONTROLLER://${controllerOf(id)}`)
    const text = `process.roles=${[...listeners.keys()].join()}
node.id=${id}
listeners=${[...listeners.values()].join()}
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=${controllers.map(controllerOf).join()}
log.dirs=${path(id, 'a')},${path(id, 'b')}
ottla.remote.storage=${join(dir, 'store')}
remote.log.manager.task.interval.ms=200
log.retention.check.interval.ms=200
log.initial.task.delay.ms=0
default.replication.factor=${brokers.length}
offsets.topic.replication.factor=1
offsets.topic.num.partitions=4
`
    writeFileSync(path(id, 'server.properties'), text.replaceAll('\\', '/'))
    await format(id, ...(controllers.includes(id) ? ['--initial-controllers', voters] : []))
  }
  await start(...ids)
  const client = ['-b', brokers.map(brokerOf).join()]
  const cli = (command: string) => output(...command.split(' '), ...client)
  const produce = async (topic: string, partition: number, value: string) =>
    expect(await runWith(`${value}\n`, 'produce', topic, '--partition', `${partition}`, ...client)).toMatchObject({
      code: 0,
    })
  const failedStart = async (id: number) => (await ottla(['start', ...config(id)])).err
  return { path, storage, start, failedStart, replaceMetadataDisk, cli, produce }
}

it("recovers from a broker's metadata after a recovery from a stale controller", async () => {
  const { path, storage, start, failedStart, cli, produce } = await startCluster([1, 2, 3], [4])
  await stop('SIGTERM', 1)
  await cli('topic create orders')
  await produce('orders', 0, 'kept')
  expect((await storage(1, 'recover-quorum', '--from', path(4, 'a'))).err).toContain('Stop the node first')
  await stop('SIGKILL', 2, 3, 4)
  await storage(1, 'recover-quorum', '--yes')
  await start(1)
  expect(await failedStart(4)).toContain('--from')
  await stop('SIGTERM', 1)
  expect((await storage(4, 'recover-quorum', '--dry-run')).out).toContain('1 topic')
  expect((await storage(4, 'reset-metadata', '--dry-run')).out).toContain('--from')
  writeFileSync(path(2, 'a/meta.properties'), 'version=1\nnode.id=2\ncluster.id=other')
  expect((await storage(1, 'recover-quorum', '--from', path(2, 'a'))).err).toContain('belongs to cluster other')
  expect(await storage(1, 'recover-quorum', '--from', path(4, 'a'), '--yes')).toMatchObject({ code: 0 })
  await start(1, 4)
  expect(await cli('consume orders -e')).toContain('kept')
})

it("recovers a separate sole controller from a broker's metadata", async () => {
  const { path, storage, start, replaceMetadataDisk, cli } = await startCluster([1], [2])
  await cli('topic create orders')
  await stop('SIGTERM', 2)
  await stop('SIGTERM', 1)
  await replaceMetadataDisk(1)
  expect((await storage(1, 'recover-quorum', '--yes')).err).toContain('--from')
  await storage(1, 'recover-quorum', '--from', path(2, 'a'), '--yes')
  await start(1, 2)
  expect(await cli('topic list')).toContain('orders')
})

it('keeps the records on surviving disks although the ISR and the retention are stale', async () => {
  const { path, storage, start, replaceMetadataDisk, cli, produce } = await startCluster([1, 2, 3], [1, 2, 3])
  const partitions = [0, 1, 2, 3, 4, 5]
  await cli('topic create orders -p 6 -c retention.ms=1000 -c max.compaction.lag.ms=5000')
  const hasLog = (id: number) => ['a', 'b'].some((disk) => existsSync(path(id, `${disk}/orders-5`)))
  await expect.poll(() => [1, 2, 3].every(hasLog), WAIT).toBe(true)
  await stop('SIGKILL', 1)
  await expect.poll(() => cli('config topic orders retention.ms=-1'), WAIT).toContain('-1')
  for (const partition of partitions) await produce('orders', partition, `value-${partition}`)
  await stop('SIGKILL', 2, 3)
  for (const id of [2, 3]) await replaceMetadataDisk(id)
  const surviving = partitions.filter((index) => [2, 3].some((id) => existsSync(path(id, `b/orders-${index}`))))
  expect(surviving).not.toEqual([])
  const preview = (await storage(1, 'recover-quorum', '--yes')).out
  await start(1)
  await expect.poll(() => cli('cluster elect-unclean --dry-run'), WAIT).toContain('may hold more records: 2, 3')
  await start(2, 3)
  await cli('cluster elect-unclean --yes')
  for (const index of surviving) await expect.poll(() => cli('consume orders -e'), WAIT).toContain(`value-${index}`)
  for (const index of partitions) {
    await expect.poll(() => cli('cluster accept-loss --dry-run'), WAIT).toContain(`orders-${index}`)
  }
  const undone = await cli(/undo: .*(config topic orders .*)/.exec(preview)![1]!)
  expect(undone).toContain('retention.ms: -1 -> 1000')
  expect(undone).toMatch(/min.compaction.lag.ms: \d{19} -> default/)
})

it('rebuilds the metadata of a single node from the copy on its other disk', async () => {
  const { path, storage, start, failedStart, replaceMetadataDisk, cli } = await startCluster([1], [1])
  await cli('topic create orders -p 3 -c max.message.bytes=12345')
  await cli('topic create first second -p 1')
  await stop('SIGTERM', 1)
  await replaceMetadataDisk(1)
  expect(await failedStart(1)).toContain('accept-loss')
  const { out } = await storage(1, 'accept-loss', '--yes')
  expect(out).toMatch(
    /any later records.*first: kept.*orders: kept with 3 partitions. Partitions without.*second: kept/s,
  )
  if (process.platform !== 'win32') expect(statSync(path(1, 'b/ottla-metadata-copy')).mode & 0o777).toBe(0o600)
  await start(1)
  expect(await cli('topic describe orders')).toContain('max.message.bytes=12345')
})

it('asks for partition counts and a user if there is no copy, and recognizes a tiered topic', async () => {
  const { path, storage, failedStart, replaceMetadataDisk, cli, produce } = await startCluster([1], [1])
  await cli('topic create orders -p 3 -c remote.storage.enable=true -c local.retention.ms=1')
  await produce('orders', 1, 'tiered')
  await expect.poll(() => existsSync(path(1, 'b/orders-1/00000000000000000000.log')), WAIT).toBe(false)
  await stop('SIGTERM', 1)
  rmSync(path(1, 'b/ottla-metadata-copy'), { force: true })
  await replaceMetadataDisk(1)
  await failedStart(1)
  expect((await storage(1, 'accept-loss', '--yes')).err).toMatch(/at least: --partitions orders=2$/m)
  expect(await storage(1, 'accept-loss', '--yes', '--partitions', 'orders=1')).toMatchObject({ code: 1 })

  const file = path(1, 'server.properties')
  const scram = `listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
inter.broker.listener.name=PLAINTEXT
sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512
sasl.enabled.mechanisms=SCRAM-SHA-512`
  writeFileSync(file, readFileSync(file, 'utf8') + scram)
  const command = ['accept-loss', '--yes', '--partitions', 'orders=3']
  expect((await storage(1, ...command)).err).toContain('--add-scram')
  const { out } = await storage(1, ...command, '--add-scram', 'SCRAM-SHA-512=[name=admin,password=secret]')
  expect(out).toContain('__remote_log_metadata: adopted with 4 partitions')
  expect(out).toMatch(/orders: adopted with 3 partitions.*remote.storage.enable=true/)
})
