import { DiskError } from '@ottla/base'

/** True if the disk or the quota is full. The same call works again when there is space. */
export function isNoSpace(error: unknown): error is DiskError {
  return error instanceof DiskError && (error.code === 'ENOSPC' || error.code === 'EDQUOT')
}
