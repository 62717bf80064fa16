import { ApiKey } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { changesOf } from './changes.ts'

it('names what an ACL allows or denies', () => {
  const acl = { resourceType: 2, resourceName: 'orders', operation: 3, permissionType: 2 }
  const named = { resourceType: 'TOPIC', resourceName: 'orders', operation: 'READ', permissionType: 'DENY' }
  const noTopic = (): undefined => undefined
  const creations = [{ ...acl, resourcePatternType: 99 }]
  const [created] = changesOf(ApiKey.CreateAcls, { creations }, { results: [{ errorCode: 0 }] }, noTopic)
  expect(created!.details).toEqual({ ...named, resourcePatternType: 99 })
  const filterResults = [{ matchingAcls: [{ ...acl, patternType: 4 }] }]
  const [deleted] = changesOf(ApiKey.DeleteAcls, { filters: [{}] }, { filterResults }, noTopic)
  expect(deleted!.details).toEqual({ ...named, patternType: 'PREFIXED' })
})
