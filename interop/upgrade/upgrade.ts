// Stores data with a release, and checks that the current build continues with it.
import { expect } from 'vitest'
import type { Release } from '../harness/releases.ts'
import { settings, shareGroups, tieredStorage, topics, transactions } from './checks/brokers.ts'
import { backups, connectors, contracts, streams } from './checks/services.ts'
import { sql } from './checks/sql.ts'
import { type Check, currentBuild, Project, releaseBuild, type StartOptions } from './project.ts'

/** The checks that need nothing outside the project folder, which can therefore become a fixture. */
export const SELF_CONTAINED_CHECKS: readonly Check[] = [
  topics,
  transactions,
  shareGroups,
  tieredStorage,
  settings,
  contracts,
  connectors,
  streams,
  backups,
  sql,
]

export async function storeWithRelease(
  dir: string,
  release: Release,
  signal: 'SIGTERM' | 'SIGKILL',
  checks: readonly Check[],
  options: StartOptions = {},
): Promise<void> {
  await using project = await Project.start(dir, releaseBuild(release), options)
  await Promise.all(checks.map(({ store }) => store(project)))
  await Promise.all(checks.map(async ({ interrupt }) => await interrupt?.(project)))
  await project.stop(signal)
}

/** Reports every check that fails. */
export async function verifyWithCurrentBuild(
  dir: string,
  checks: readonly Check[],
  options: StartOptions,
): Promise<void> {
  await using project = await Project.start(dir, await currentBuild(), options)
  const results = await Promise.allSettled(checks.map(({ verify }) => verify(project)))
  for (const [index, result] of results.entries()) {
    const rethrow = result.status === 'rejected' ? Promise.reject(result.reason as Error) : Promise.resolve()
    await expect.soft(rethrow, checks[index]!.name).resolves.toBeUndefined()
  }
}
