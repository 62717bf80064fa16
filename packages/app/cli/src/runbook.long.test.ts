/**
 * Follows the commands of docs/operate/runbook.md on three processes with TLS and authentication.
 *
 * @module-tag heavy
 */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '@ottla/io-node/test-support'
import { codeBlocks, readManual } from '@ottla/testing/test-support'
import { afterAll, expect, it } from 'vitest'
import { Ottla, removeScratch, scratchDir } from './child.test-support.ts'
import { output, type Ran, run, runWith } from './commands.test-support.ts'
import { CertificateAuthority } from './secure/certificates.ts'

const CLUSTER_ID = 'MkU3OEVBNTcwNTJENDM2Qg'
const IDS = [1, 2, 3]
const WAIT = { timeout: 90_000, interval: 300 }
const JAAS = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="secret"'

const dir = scratchDir()
const firstPort = await freePort(2 * IDS.length)
const brokerOf = (id: number): string => `127.0.0.1:${firstPort + id - 1}`
const controllerOf = (id: number): string => `127.0.0.1:${firstPort + IDS.length + id - 1}`
const fileOf = (id: number): string => join(dir, `node-${id}.properties`)
const dataOf = (id: number): string => join(dir, `node-${id}`)
/** Only node 3 has two log directories. */
const SECOND_DISK = join(dir, 'second-disk')
const CLIENT = ['-b', IDS.map(brokerOf).join(), '--config', join(dir, 'client.properties')]
const running = new Map<number, Ottla>()

afterAll(async () => {
  await kill(...running.keys())
  removeScratch()
})

function configure(): void {
  const authority = new CertificateAuthority('test', new Date())
  const { certificate, key } = authority.issueNode('node', ['127.0.0.1'])
  writeFileSync(join(dir, 'ca.pem'), authority.identity.certificate)
  writeFileSync(join(dir, 'node.pem'), key + certificate, { mode: 0o600 })
  const trust = `ssl.truststore.type=PEM\nssl.truststore.location=${join(dir, 'ca.pem')}\n`.replaceAll('\\', '/')
  const client = `security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config=${JAAS};\n`
  writeFileSync(join(dir, 'client.properties'), trust + client)
  for (const id of IDS) {
    const own = `process.roles=broker,controller
node.id=${id}
log.dirs=${dataOf(id)}${id === 3 ? `,${SECOND_DISK}` : ''}
listeners=CLIENTS://${brokerOf(id)},CONTROLLER://${controllerOf(id)}
listener.security.protocol.map=CLIENTS:SASL_SSL,CONTROLLER:SASL_SSL
inter.broker.listener.name=CLIENTS
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=${IDS.map(controllerOf).join()}
default.replication.factor=3
ssl.keystore.type=PEM
ssl.keystore.location=${join(dir, 'node.pem')}
sasl.enabled.mechanisms=PLAIN
sasl.mechanism.inter.broker.protocol=PLAIN
sasl.mechanism.controller.protocol=PLAIN
listener.name.clients.plain.sasl.jaas.config=${JAAS} user_admin="secret";
listener.name.controller.plain.sasl.jaas.config=${JAAS} user_admin="secret";
`
    writeFileSync(fileOf(id), trust + own.replaceAll('\\', '/'))
  }
}

async function start(id: number): Promise<void> {
  const node = new Ottla(['start', '-c', fileOf(id)])
  running.set(id, node)
  await node.says(' ready in ')
}

async function kill(...ids: number[]): Promise<void> {
  for (const id of ids) running.get(id)!.child.kill('SIGKILL')
  for (const id of ids) await running.get(id)!.ended
}

async function loseDisks(...ids: number[]): Promise<void> {
  await kill(...ids)
  for (const id of ids) rmSync(dataOf(id), { recursive: true })
  if (ids.includes(3)) rmSync(SECOND_DISK, { recursive: true })
}

/** Overwrites a value in the partition's only replica, and resolves to the id of its stopped node. */
async function stopAndDamage(partition: string, value: string): Promise<number> {
  const id = IDS.find((node) => existsSync(join(dataOf(node), partition))) ?? 3
  running.get(id)!.child.kill('SIGTERM')
  await running.get(id)!.ended
  const path = [dataOf(id), SECOND_DISK]
    .map((disk) => join(disk, partition, '00000000000000000000.log'))
    .find(existsSync)!
  const bytes = readFileSync(path)
  bytes.write('?', bytes.indexOf(value))
  writeFileSync(path, bytes)
  return id
}

/** Resolves to the output of the `storage` commands. */
async function follow(heading: string): Promise<string> {
  let printed = ''
  const [block] = codeBlocks(readManual('operate/runbook.md', heading), 'bash')
  for (const line of block!.trim().split('\n')) {
    const args = line.split(' ').slice(1).map(actual)
    if (args[0] === 'start') await start(Number(/node-(\d)/.exec(line)![1]))
    else if (args[0] === 'storage') printed += await output(...args)
    // The cluster needs a moment after the step before.
    else await expect.poll((): Promise<Ran> => run(...args, ...CLIENT), WAIT).toMatchObject({ code: 0 })
    // The brokers learn of the election a moment after the command returns.
    if (args[1] === 'elect-unclean') {
      for (const partition of [0, 1]) await showsProblem(new RegExp(`orders-${partition} +data loss`))
    }
  }
  return printed
}

function actual(word: string): string {
  const [, id, rest] = /^node-(\d)(.*)$/.exec(word) ?? []
  if (id === undefined) return word === '$CLUSTER_ID' ? CLUSTER_ID : word
  return rest === '.properties' ? fileOf(Number(id)) : controllerOf(Number(id))
}

async function showsProblem(pattern: RegExp): Promise<void> {
  const health = (): Promise<Ran> => run('cluster', 'health', ...CLIENT)
  await expect.poll(health, WAIT).toMatchObject({ code: 10, out: expect.stringMatching(pattern) as string })
}

it('the commands of the runbook repair a cluster', { timeout: 600_000 }, async () => {
  configure()
  const format = (id: number): string[] => ['storage', 'format', '-t', CLUSTER_ID, '-c', fileOf(id)]
  expect((await run(...format(1), '--standalone')).err).toContain('would start a second cluster')
  expect(existsSync(dataOf(1))).toBe(false)
  const voters = IDS.map((id) => `${id}@${controllerOf(id)}:${id}kU3OEVBNTcwNTJENDM2Qg`).join()
  for (const id of IDS) await output(...format(id), '--initial-controllers', voters)
  await Promise.all(IDS.map(start))
  await follow('Is the cluster healthy?')
  await output('topic', 'create', 'orders', '--partitions', '2', ...CLIENT)
  await expect.poll(() => runWith('kept\n', 'produce', 'orders', ...CLIENT), WAIT).toMatchObject({ code: 0 })

  await kill(3)
  rmSync(SECOND_DISK, { recursive: true })
  await follow('A dead log directory')
  expect(readdirSync(SECOND_DISK).join()).toContain('orders-')

  await loseDisks(3)
  await showsProblem(/controller 3 +missing voter/)
  expect((await run('cluster', 'remove-controller', '2', '--yes', ...CLIENT)).err).toContain('lose its majority')
  const early = new Ottla(['cluster', 'add-controller', '3', '--dry-run', ...CLIENT])
  await expect.poll(() => early.err, WAIT).toContain('for controller 3 to start')
  early.child.kill('SIGKILL')
  await follow('A lost disk')

  expect((await run('cluster', 'remove-controller', '3', ...CLIENT)).err).toContain('--yes')
  await follow('Remove a controller')
  await showsProblem(/controller 3 +not a voter.*--endpoint/)
  await follow('Add a controller')

  await kill(3)
  await follow('Two clusters with one id')
  expect(await output('consume', 'orders', '-e', ...CLIENT)).toContain('kept')

  await loseDisks(2, 3)
  await showsProblem(/quorum +no controller/)
  await expect.poll(async () => (await run('cluster', 'info', ...CLIENT)).out, WAIT).toContain(CLUSTER_ID)
  const quorum = async (): Promise<string> => (await run('cluster', 'quorum', ...CLIENT)).err
  await expect.poll(quorum, WAIT).toContain('Start a majority of the controllers')
  expect((await run('storage', 'recover-quorum', '-c', fileOf(1), '--yes')).err).toContain('Stop the node first')
  await kill(1)
  const printed = await follow('A lost majority')
  await showsProblem(/cluster +retention suspended/)
  for (const command of new Set(printed.match(/(?<=undo: ottla ).+/g))) await output(...command.split(' '), ...CLIENT)
  await follow('Is the cluster healthy?')
  await runWith('later\n', 'produce', 'orders', '--partition', '0', ...CLIENT)
  expect(await output('txn', 'producers', 'orders', '-o', 'json', ...CLIENT)).toMatch(/"producerId": ?\d{7}/)
  expect(readFileSync(join(dataOf(1), 'orders-0', 'leader-epoch-checkpoint'), 'utf8')).toMatch(/^\d{4} /m)
  expect(await output('consume', 'orders', '-e', ...CLIENT)).toContain('kept')

  await output('topic', 'create', 'sole', '--partitions', '1', '--replication-factor', '1', ...CLIENT)
  for (const value of ['first', 'second', 'third']) await runWith(`${value}\n`, 'produce', 'sole', ...CLIENT)
  await start(await stopAndDamage('sole-0', 'second'))
  await showsProblem(/sole-0 +data loss +on broker \d has lost offset 1\b/)
  await follow('Data loss')
  expect(await output('consume', 'sole', '-e', ...CLIENT)).toMatch(/first.*third/s)

  const id = await stopAndDamage('sole-0', 'first')
  expect(await output('storage', 'accept-loss', '-c', fileOf(id), '--dry-run')).toContain('lost:  offset 0\n')
  expect(await run('storage', 'recover', '-c', fileOf(id))).toMatchObject({ code: 1 })
  await output('storage', 'accept-loss', '-c', fileOf(id), '--yes')
  await start(id)
  await follow('Is the cluster healthy?')
  expect(await output('consume', 'sole', '-e', ...CLIENT)).toContain('third')
})
