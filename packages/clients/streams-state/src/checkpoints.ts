// Several processes can write the same table. Its mark shows whose state it has.
import type { Checkpoint, StateTable } from './state-table.ts'

export interface TableCheckpoint {
  readonly table: StateTable
  readonly mark: Checkpoint
}

/** The topic in the mark of a table that is not complete, because a load writes it. */
export const NO_TOPIC = ''

export function isSame(one: Checkpoint | null, other: Checkpoint | null): boolean {
  return one?.offset === other?.offset && one?.savedAt === other?.savedAt
}

/**
 * True if another process has written a later state of the table. Also true if it loads the table now, and this process
 * has only some changes.
 */
export function isOvertaken({ table, mark }: TableCheckpoint, isCleared: boolean, stored: Checkpoint | null): boolean {
  // The table was cleared because this stored state did not fit its changelog.
  if (stored === null || (isCleared && isSame(table.mark, stored))) return false
  return stored.topicId === NO_TOPIC ? !isCleared : stored.topicId === mark.topicId && stored.offset > mark.offset
}
