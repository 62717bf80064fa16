/** Checks the logs of a stopped node for missing records, without knowing the cluster metadata. */
import type { LogWorld } from '../types.ts'
import { decideRecovery } from './decision.ts'
import { describeMissingLog, expectedByCheckpoints, type FoundLogs } from './find-logs.ts'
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
    const problem = `${path} is damaged or lacks records`
    const { plan: salvage } = assessment
    losses.add(decideRecovery({ kind: 'assessment', partition: name, problem, ranges, salvage, isBeyondRepair: false }))
  }
  for (const found of missing) {
    if (losses.of(found.name).some(({ status }) => status === 'accepted')) continue
    losses.add(decideRecovery(describeMissingLog(dir, found, 'unknown')))
  }
  await losses.save()
}
