/** Carries out the actions of `decideRecovery` that are the same for every kind of evidence. */
import { type Disk, type Logger, parentOf } from '@ottla/base'
import type { LogDir } from '../directory/log-dir.ts'
import { CORRUPT_SUFFIX } from '../segment/format.ts'
import type { RecoveryAction } from './decision.ts'

type ActionOf<Type> = Extract<RecoveryAction, { readonly type: Type }>

export function actionsOf<Type extends RecoveryAction['type']>(
  actions: readonly RecoveryAction[],
  type: Type,
): ActionOf<Type>[] {
  return actions.filter((action): action is ActionOf<Type> => action.type === type)
}

export function hasAction(actions: readonly RecoveryAction[], type: RecoveryAction['type']): boolean {
  return actions.some((action) => action.type === type)
}

export function logFindings(logger: Logger, actions: readonly RecoveryAction[]): void {
  for (const { level, message, problem } of actionsOf(actions, 'log')) logger.log(level, message, { problem })
}

/** Makes the losses and the distrust durable. Await it before any action that changes a file. Throws DiskError. */
export async function recordLosses(dir: LogDir, actions: readonly RecoveryAction[]): Promise<void> {
  if (dir.losses.add(actions).length > 0) await dir.losses.save()
  for (const { partitions } of actionsOf(actions, 'distrust')) {
    if (partitions === 'all') await dir.distrust()
    else await dir.distrustPartitions(partitions)
  }
}

/** Throws DiskError. */
export async function setSegmentsAside(disk: Disk, actions: readonly RecoveryAction[]): Promise<void> {
  for (const { path } of actionsOf(actions, 'set-aside')) {
    await disk.rename(path, path + CORRUPT_SUFFIX)
    await disk.syncDir(parentOf(path))
  }
}
