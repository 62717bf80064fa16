import { MetricRegistry, silentLogger } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { type DiskSpeed, ErrorCode, encodeDiskSpeed } from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { registration, TOPIC } from './partition.test-support.ts'
import type { Partition } from './partition.ts'
import { SlowDisks } from './slow-disks.ts'

const SLOW: DiskSpeed = { flushLatencyMs: 5000, isSlow: true }
const FAST: DiskSpeed = { flushLatencyMs: 1, isSlow: false }

/** Broker 1 leads a partition in `/a`, and the disks of its two followers are fast. */
function setUp() {
  const clock = new SimClock()
  const dirs = ['/a', '/b'].map((path) => ({ path, online: true }))
  const log = { endOffset: 10, damage: null as object | null }
  const assignment = registration({ replicas: [1, 2, 3], isr: [1, 2, 3], leader: 1 })
  const replica = { topic: TOPIC, index: 0, log, registration: assignment } as Partition
  const request = vi.fn((_brokerId: number) =>
    Promise.resolve({ errorCode: ErrorCode.NONE as number, results: [{ unknownTags: [encodeDiskSpeed(FAST)] }] }),
  )
  const disks = new SlowDisks({
    id: 1,
    clock,
    logger: silentLogger,
    metrics: new MetricRegistry(),
    metadata: {
      topicConfig: () => ({ minInsyncReplicas: 2 }),
      newest: { cluster: { brokers: new Map([1, 2, 3].map((id) => [id, { id, fenced: false }])) } },
    } as never,
    peers: { request } as never,
    replicas: { logs: { dirs, dirOf: () => dirs[0] }, all: () => [replica] } as never,
  })
  return {
    disks,
    dirs,
    log,
    request,
    isDemoted: () => disks.isDemoted(replica),
    measure: (speeds: Record<string, DiskSpeed>) => clock.drive(disks.update(new Map(Object.entries(speeds)), 500)),
  }
}

it('queries the other brokers only once a local disk is slow, and demotes its replicas until it recovers', async () => {
  const { disks, request, isDemoted, measure } = setUp()
  expect(await measure({ '/a': FAST })).toBe(false)
  expect(await measure({ '/a': SLOW })).toBe(true)
  expect(request.mock.calls.map(([brokerId]) => brokerId)).toEqual([2, 3])
  expect([isDemoted(), disks.isSlowerThan('/a', 2)]).toEqual([true, true])
  expect(await measure({ '/a': FAST })).toBe(true)
  expect([isDemoted(), disks.isSlowerThan('/a', 2)]).toEqual([false, false])
})

it('does not demote the replicas of another directory', async () => {
  const { isDemoted, measure } = setUp()
  await measure({ '/a': FAST, '/b': SLOW })
  expect(isDemoted()).toBe(false)
})

it('keeps a demotion when a later comparison fails or times out', async () => {
  const { request, isDemoted, measure } = setUp()
  await measure({ '/a': SLOW })
  request.mockResolvedValueOnce({ errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, results: [] })
  request.mockReturnValueOnce(new Promise(() => {}))
  await measure({ '/a': SLOW })
  expect(isDemoted()).toBe(true)
})

it('leaves a damaged log and an offline directory to their own recovery', async () => {
  const { dirs, log, isDemoted, measure } = setUp()
  await measure({ '/a': SLOW })
  log.damage = {}
  expect(isDemoted()).toBe(false)
  log.damage = null
  dirs[0]!.online = false
  await measure({ '/a': SLOW })
  expect(isDemoted()).toBe(false)
})
