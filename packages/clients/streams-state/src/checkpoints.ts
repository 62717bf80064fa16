// Several processes can write the same table. The checkpoint identifies the state that it holds.
import type { Checkpoint, StateTable } from './state-table.ts'

export interface TableCheckpoint {
  readonly table: StateTable
  readonly checkpoint: Checkpoint
}

/** The checkpoint's topic id while a bulk load is incomplete. */
export const LOADING_TOPIC_ID = ''

export function isSameCheckpoint(left: Checkpoint | null, right: Checkpoint | null): boolean {
  return left?.offset === right?.offset && left?.savedAt === right?.savedAt
}

/** True if another process has written newer state, or is bulk loading the table while this one has only a delta. */
export function isSuperseded(
  { table, checkpoint }: TableCheckpoint,
  isCleared: boolean,
  stored: Checkpoint | null,
): boolean {
  // A cleared table may overwrite the stored state that was found inconsistent with its changelog.
  if (stored === null || (isCleared && isSameCheckpoint(table.checkpoint, stored))) return false
  return stored.topicId === LOADING_TOPIC_ID
    ? !isCleared
    : stored.topicId === checkpoint.topicId && stored.offset > checkpoint.offset
}
