import { createBrokerHeartbeatRequest } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { epochOf, partitionOn } from '../partitions/partition.test-support.ts'

const SESSION_TIMEOUT_MS = 9000

/** The response to a heartbeat of broker 1 waits for a commit. */
async function withHeldHeartbeat() {
  const host = await partitionOn([1])
  const fields = { brokerId: 1, brokerEpoch: epochOf(host, 1), currentMetadataOffset: host.log.length - 1 }
  const held = host.shard.brokerHeartbeat(createBrokerHeartbeatRequest({ ...fields, cordonedLogDirs: [] }))
  return { host, held, isActive: () => host.shard.state.isActive(1) }
}

it.for(['commits', 'fails'])(
  'a session begins again when a slow write %s and releases the response',
  async (outcome) => {
    const { host, held, isActive } = await withHeldHeartbeat()
    host.advance(2 * SESSION_TIMEOUT_MS)
    expect(isActive()).toBe(true)
    if (outcome === 'commits') held.onCommitted?.()
    else held.onFailed?.(new Error('the disk is full'))
    host.advance(SESSION_TIMEOUT_MS - 1)
    expect(isActive()).toBe(true)
    host.advance(1)
    expect(isActive()).toBe(false)
  },
)

it("a late response does not replace the session of the broker's successor", async () => {
  const { host, held, isActive } = await withHeldHeartbeat()
  host.run(() => host.shard.fenceDeadBroker(1, epochOf(host, 1)))
  await host.join(1, { incarnation: 'AAAAAAAAAAAAAAAAAAAAAg' })
  host.advance(SESSION_TIMEOUT_MS - 1)
  held.onCommitted?.()
  host.advance(1)
  expect(isActive()).toBe(false)
})
