import { type Disk, DiskError } from '@ottla/base'
import { DELETED_SUFFIX } from '../segment/format.ts'

/** True if the disk or the quota is full. The same call works again when there is space. */
export function isNoSpace(error: unknown): error is DiskError {
  return error instanceof DiskError && (error.code === 'ENOSPC' || error.code === 'EDQUOT')
}

/** Renames a file to `.deleted`. If the disk has no space for the new name, removes the file and returns false. */
export async function renameForDeletion(disk: Disk, path: string): Promise<boolean> {
  try {
    await disk.rename(path, path + DELETED_SUFFIX)
    return true
  } catch (error) {
    if (!isNoSpace(error)) throw error
    await disk.remove(path)
    return false
  }
}
