import { DIRECTORY_INCOMPLETE, LEADER_NONE, type PartitionRegistration } from '@ottla/metadata'
import { describe, expect, it } from 'vitest'
import { healthOf, type LocalReplica } from './replica-health.ts'

const OWN = 'own-directory-00000000'
const OTHER = 'other-directory-000000'

/** The standing of broker 1 in a partition without a leader. */
function health(partition: Partial<PartitionRegistration>, facts: Partial<LocalReplica> = {}) {
  const registration = { replicas: [1, 2, 3], leader: LEADER_NONE, isr: [], elr: [], lastKnownElr: [], ...partition }
  return healthOf({
    brokerId: 1,
    registration: registration as PartitionRegistration,
    directories: [OWN],
    minInsyncReplicas: 1,
    isElrEnabled: true,
    condition: 'good',
    isNew: false,
    wasMissing: false,
    ...facts,
  })
}

describe('an incomplete replica whose leader has stopped', () => {
  const directories = [DIRECTORY_INCOMPLETE, OTHER, OTHER]

  it('may lead if the leader had added it to the ISR', () => {
    expect(health({ directories, isr: [1] })).toBe('online')
    expect(health({ directories, isr: [1] }, { isNew: true })).toBe('online')
    expect(health({ directories, elr: [1] })).toBe('online')
    expect(health({ directories, elr: [1], lastKnownElr: [LEADER_NONE] }, { isNew: true })).toBe('online')
    expect(health({ directories, isr: [1] }, { isElrEnabled: false })).toBe('online')
  })

  it('may not lead if it was still copying, or has lost its records again', () => {
    expect(health({ directories, elr: [2] })).toBe('incomplete')
    expect(health({ directories, lastKnownElr: [1] })).toBe('incomplete')
    expect(health({ directories, isr: [1] }, { isNew: true, wasMissing: true })).toBe('incomplete')
  })

  it('may not lead merely because the controller left it in the ISR or ELR', () => {
    expect(health({ directories, elr: [1] }, { isNew: true })).toBe('incomplete')
    expect(health({ directories, isr: [1] }, { isNew: true, isElrEnabled: false })).toBe('incomplete')
  })
})

describe('if the last leader has lost its records', () => {
  const directories = [OWN, DIRECTORY_INCOMPLETE, OTHER]

  it('an empty replica leaves the election to one with records', () => {
    expect(health({ directories, lastKnownElr: [2] }, { isNew: true })).toBe('incomplete')
    expect(health({ directories, lastKnownElr: [2] })).toBe('online')
  })

  it('an empty replica that is eligible remains eligible', () => {
    expect(health({ directories, lastKnownElr: [2], elr: [1] }, { isNew: true })).toBe('online')
  })
})
