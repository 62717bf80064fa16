import type { GroupPage } from '../../../src/api-types.ts'

/** Several members of a share group read the same partition. */
export function isShareGroup({ group }: GroupPage): boolean {
  return group.type.toLowerCase() === 'share'
}
