import { MetricRegistry, silentLogger } from '@ottla/base'
import { DIRECTORY_INCOMPLETE, DIRECTORY_LOST, LEADER_NONE, type PartitionRegistration } from '@ottla/metadata'
import { expect, it, vi } from 'vitest'
import { BROKER, EPOCH, lead, makeDisk, openLog, registration } from './partition.test-support.ts'
import type { ReplicaManager } from './replica-manager.ts'
import { ReplicaRepairs } from './replica-repairs.ts'

const ONLINE = 'online-directory-00000'
const OUTDATED = { isIntact: true, isOutdated: true, directories: [DIRECTORY_INCOMPLETE, ONLINE] }

it.for<
  [string, number, Partial<PartitionRegistration> & { isIntact?: boolean; isOutdated?: boolean; isReplaced?: boolean }]
>([
  ['quarantines a damaged log that another replica can replace', 1, {}],
  ['keeps a log that is not damaged', 0, { isIntact: true }],
  ['keeps a log if the leader has stopped', 0, { leader: LEADER_NONE }],
  ['keeps a log whose replica is back in the ISR', 0, { isr: [2, BROKER] }],
  ['keeps a log that the controller could elect', 0, { directories: [ONLINE, ONLINE] }],
  ['keeps the log that has already replaced the damaged one', 0, { isReplaced: true }],
  ['replaces an outdated log', 1, OUTDATED],
  ['keeps an outdated log in the ISR', 0, { ...OUTDATED, isr: [2, BROKER] }],
  ['keeps an outdated log in the ELR', 0, { ...OUTDATED, elr: [BROKER] }],
  ['keeps the outdated log of the last known leader', 0, { ...OUTDATED, lastKnownElr: [BROKER] }],
  ['keeps a log that only an earlier leader found outdated', 0, { ...OUTDATED, isOutdated: false }],
])(
  'a queued repair %s',
  async ([, rebuilds, { isIntact = false, isOutdated = false, isReplaced = false, ...changes }]) => {
    const log = await openLog(makeDisk())
    vi.spyOn(log, 'damage', 'get').mockReturnValue(isIntact ? null : 'a bad checksum')
    const { partition } = lead(log)
    const offline = { replicas: [BROKER, 2], directories: [DIRECTORY_LOST, ONLINE], leader: 2, isr: [2] }
    partition.becomeFollower(registration({ ...offline, leaderEpoch: EPOCH + 1, partitionEpoch: 1 }))
    if (isIntact) partition.markOutdated()
    const rebuildFromLeader = vi.fn(async () => '/logs/quarantined')
    const replicas: Partial<ReplicaManager> = {
      get: () => (isReplaced ? lead(null).partition : partition),
      rebuildFromLeader,
    }
    const queued: (() => Promise<void>)[] = []
    const repairs = new ReplicaRepairs({
      id: BROKER,
      logger: silentLogger,
      metrics: new MetricRegistry(),
      replicas: replicas as ReplicaManager,
      runBetweenImages: (work) => void queued.push(work),
    })
    repairs.onHealth(partition, 'lost', () => {})
    partition.becomeFollower(registration({ ...offline, ...changes, leaderEpoch: EPOCH + 2, partitionEpoch: 2 }))
    if (isOutdated) partition.markOutdated()
    for (const work of queued) await work()
    expect(rebuildFromLeader).toHaveBeenCalledTimes(rebuilds)
  },
)

it('warns of a replica that has lost its records', async () => {
  const { partition } = lead(await openLog(makeDisk()))
  const log = vi.fn()
  const repairs = new ReplicaRepairs({
    id: BROKER,
    logger: { ...silentLogger, log },
    metrics: new MetricRegistry(),
    replicas: {} as ReplicaManager,
    runBetweenImages: () => {},
  })
  repairs.onHealth(partition, 'incomplete', () => {})
  expect(log.mock.calls).toEqual([['warn', expect.stringContaining('incomplete'), { partition: partition.name }]])
})
