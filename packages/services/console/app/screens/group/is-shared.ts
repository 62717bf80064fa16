import type { GroupPage } from '../../../src/api-types.ts'

export function isShareGroup({ group }: GroupPage): boolean {
  return group.type.toLowerCase() === 'share'
}
