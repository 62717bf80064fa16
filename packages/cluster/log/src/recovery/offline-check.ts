/** Checks the logs of a stopped node for missing records, without knowing the cluster metadata. */
import { knownEndOffset } from '../directory/dir-scan.ts'
import type { LogWorld } from '../types.ts'
import { expectedByCheckpoints, type FoundLogs } from './find-logs.ts'
import { assessDamage, lostRanges } from './salvage.ts'

/**
 * Adds the logs that end too early or are in quarantine to the directory's ledger. Changes no log.
 * Throws DiskError.
 */
export async function checkForLosses(world: LogWorld, { dir, partitions, missing }: FoundLogs): Promise<void> {
  const { losses } = dir
  for (const { name, offsets } of partitions) {
    if (losses.of(name).some(({ salvage, status }) => salvage !== undefined && status !== 'suspected')) continue
    const path = `${dir.path}/${name}`
    const expected = expectedByCheckpoints(offsets)
    const end = await assessDamage(world, path, expected, { scope: 'end' })
    losses.remove(name, ({ salvage }) => salvage !== undefined)
    losses.setLogEnd(name, end.endOffset)
    if (end.plan.segments.length === 0) continue
    const assessment = await assessDamage(world, path, expected)
    const ranges = lostRanges(assessment, dir.cleanShutdown === null)
    losses.remove(name, ({ status }) => status === 'suspected')
    losses.add({
      partition: name,
      status: 'suspected',
      ranges,
      reason: `${path} is damaged or lacks records`,
      salvage: assessment.plan,
    })
  }
  for (const { name, offsets } of missing) {
    if (losses.of(name).some(({ status }) => status === 'accepted')) continue
    // After a crash, records may be newer than the last checkpoint.
    const to = dir.hasCrashed ? null : knownEndOffset(offsets)
    if (to === 0) continue
    const salvage = { ...expectedByCheckpoints(offsets), segments: [] }
    const ranges = [{ from: salvage.logStartOffset, to }]
    losses.add({ partition: name, status: 'suspected', ranges, reason: `${dir.path}/${name} is missing`, salvage })
  }
  await losses.save()
}
