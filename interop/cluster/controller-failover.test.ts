// Tests a cluster of Ottla with three controllers and a broker, each in its own process. While topics are created, the
// active controller is killed many times. No acknowledged topic may be lost. Then Apache Kafka's
// `kafka-metadata-quorum` describes the quorum, adds a fourth controller and removes it.

import { mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { sized } from '../harness/options.ts'
import { sleep, until } from '../harness/process.ts'
import { CLUSTER_ID, Controllers, LIMIT_MS, Member } from '../harness/targets/members.ts'
import { type Done, METADATA_SHELL, QUORUM, Tools } from '../harness/tools.ts'
import { dump } from '../storage/directories/handover.ts'
import { compareFormats } from './formats.ts'
import { TopicLoad } from './topic-load.ts'

const KILLS = sized(5, 20)
const SHELL_LIMIT_MS = 10_000
const BROKER = 4
const JOINING = 5
/** Kafka's default is 20 MiB, which a short test never reaches. */
const OFTEN_SNAPSHOTS = ['metadata.log.max.record.bytes.between.snapshots=10000']

const dir = mkdtempSync(join(tmpdir(), 'interop-cluster-'))

/** The whole output of a tool. */
function printed({ stdout, stderr }: Done): string {
  return `${stdout}${stderr}`
}

function newestSnapshot({ logDir }: Member): string {
  const metadata = join(logDir, '__cluster_metadata-0')
  const [newest] = readdirSync(metadata)
    .filter((file) => file.endsWith('.checkpoint'))
    .toSorted()
    .reverse()
  return join(metadata, newest!)
}

const controllers = await Controllers.format(dir, { settings: OFTEN_SNAPSHOTS })
const { members, settings } = controllers
const broker = new Member({ dir, id: BROKER, port: await freePort(), role: 'broker', settings })
await broker.format()
for (const member of [...members, broker]) member.start()

const tools = new Tools()
const joining = new Member({ dir, id: JOINING, port: await freePort(), role: 'controller', settings })
/** The topics of the cluster after the kills. */
let shown: ReadonlySet<string> = new Set()

afterAll(() => tools.close())

test(`no acknowledged topic is lost in ${KILLS} kills`, async () => {
  const load = await TopicLoad.begin(broker)
  const tookMs: number[] = []
  for (let round = 1; round <= KILLS; round++) {
    await controllers.allFollow()
    const { member, described } = await controllers.leader()
    await member.kill()
    const killedAt = performance.now()
    const next = await controllers.leaderAfter(described.leaderEpoch)
    tookMs.push(Math.round(performance.now() - killedAt))
    console.log(`      kill ${round}: node ${member.id}, then node ${next.member.id} after ${tookMs.at(-1)} ms`)
    member.start()
  }
  await controllers.allFollow()
  shown = await load.end(KILLS)
  const sorted = tookMs.toSorted((a, b) => a - b)
  console.log(
    `      from kill to next active controller: median ${sorted[sorted.length >> 1]} ms, worst ${sorted.at(-1)} ms`,
  )
})

test('ottla storage format writes the same files as kafka-storage format', async () => {
  expect(await compareFormats(dir, controllers)).toBeNull()
})

test('kafka-metadata-quorum describes the quorum, adds a controller and removes it', async () => {
  const onBroker = ['--bootstrap-server', broker.address]
  const status = await tools.run(QUORUM, [...onBroker, 'describe', '--status'])
  const wanted = [
    `ClusterId: +${CLUSTER_ID}`,
    'LeaderId: +[123]',
    'CurrentVoters: +.*"id": 3',
    'CurrentObservers: +.*"id": 4',
  ]
  for (const pattern of wanted) expect.soft(status.stdout, printed(status)).toMatch(new RegExp(pattern))

  await joining.format('--no-initial-controllers')
  joining.start()
  const votersNow = async (): Promise<number[]> =>
    (await controllers.leader()).described.currentVoters.map(({ replicaId }) => replicaId)
  await until(
    'the new controller observes',
    LIMIT_MS,
    async () => {
      const { observers, highWatermark } = (await controllers.leader()).described
      return observers.some((one) => one.replicaId === JOINING && one.logEndOffset >= highWatermark - 5)
        ? true
        : undefined
    },
    () => joining.child!.output(),
  )
  const added = await tools.run(QUORUM, [...onBroker, '--command-config', joining.properties, 'add-controller'])
  expect(await votersNow(), printed(added)).toContain(JOINING)
  const directoryId = /directory\.id=(\S+)/.exec(readFileSync(join(joining.logDir, 'meta.properties'), 'utf8'))![1]!
  const which = ['--controller-id', String(JOINING), '--controller-directory-id', directoryId]
  const removed = await tools.run(QUORUM, [...onBroker, 'remove-controller', ...which])
  expect(await votersNow(), printed(removed)).not.toContain(JOINING)
})

test('the metadata logs are equal, and the tools of Apache Kafka read them', async () => {
  for (const member of [broker, joining, ...members]) await member.stop()
  expect(controllers.haveEqualLogs(), 'the logs are equal').toBe(true)
  const newest = newestSnapshot(members[0]!)
  // The tool does not wait until it has loaded the whole snapshot. Each run in the same JVM loads it faster. In rare
  // cases the tool never ends, because it misses the moment when the snapshot is loaded.
  let last = ''
  const found = await until(
    'kafka-metadata-shell finds the first topic',
    LIMIT_MS,
    async () => {
      const shell = tools.run(METADATA_SHELL, ['--snapshot', newest, 'ls', '/image/topics/byName'])
      const listed = await Promise.race([shell, sleep(SHELL_LIMIT_MS)])
      if (listed === undefined) {
        await tools.kill()
        return undefined
      }
      last = printed(listed)
      const names = listed.stdout.split(/\s+/).filter((name) => name !== '')
      return names.includes(`topic-${BROKER}-0`) ? names : undefined
    },
    () => last,
  )
  expect(
    found.filter((name) => !shown.has(name)),
    'unknown topics in the snapshot',
  ).toEqual([])
  await dump(members[0]!.logDir)
})
