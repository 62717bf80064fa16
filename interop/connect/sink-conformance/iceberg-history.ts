// Ages an Iceberg table in its real catalog.
import { expect } from 'vitest'
import type { Lake } from '../servers/seaweedfs.ts'

/** One commit an hour. SeaweedFS refuses metadata beyond 10 MiB, which is not much more. */
const COMMITS = 365 * 24

interface Snapshot {
  readonly 'sequence-number': number
}

/**
 * Adds snapshots with the files of the current one. They are all recent, because the catalog refuses old timestamps.
 * Resolves to a function that waits until the history has shrunk.
 */
export async function addYearOfCommits(lake: Lake, table: string): Promise<() => Promise<void>> {
  const snapshots = async (): Promise<Snapshot[]> =>
    (JSON.parse(await lake.request('shop', table)) as { metadata: { snapshots: Snapshot[] } }).metadata.snapshots
  const head = (await snapshots()).at(-1)!
  const updates: object[] = Array.from({ length: COMMITS }, (_, index) => ({
    action: 'add-snapshot',
    snapshot: {
      ...head,
      'snapshot-id': index + 1,
      'parent-snapshot-id': index === 0 ? undefined : index,
      'sequence-number': head['sequence-number'] + index + 1,
      'timestamp-ms': Date.now(),
    },
  }))
  updates.push({ action: 'set-snapshot-ref', 'ref-name': 'main', type: 'branch', 'snapshot-id': COMMITS })
  const response = await lake.request('shop', table, JSON.stringify({ requirements: [], updates }))
  expect((await snapshots()).length, response.slice(0, 500)).toBeGreaterThan(COMMITS)
  return () =>
    expect.poll(async () => (await snapshots()).length, { timeout: 180_000, interval: 1000 }).toBeLessThan(COMMITS)
}
