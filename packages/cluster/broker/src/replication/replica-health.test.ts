import {
  DIRECTORY_INCOMPLETE,
  DIRECTORY_LOST,
  DIRECTORY_UNVERIFIED,
  LEADER_NONE,
  type PartitionRegistration,
} from '@ottla/metadata'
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
    logState: 'good',
    isNew: false,
    wasMissing: false,
    awaitsDirectory: false,
    allowsUncleanElection: false,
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
    expect(health({ directories, elr: [1, 2], lastKnownElr: [LEADER_NONE] }, { isNew: true })).toBe('incomplete')
    expect(health({ directories, isr: [1] }, { isNew: true, isElrEnabled: false })).toBe('incomplete')
  })
})

describe('if the last leader has lost its records', () => {
  const directories = [OWN, DIRECTORY_INCOMPLETE, OTHER]

  it('an empty replica leaves the election to one with records', () => {
    expect(health({ directories, lastKnownElr: [2] }, { isNew: true })).toBe('incomplete')
    expect(health({ directories, lastKnownElr: [2] })).toBe('online')
  })

  it.for([{ leader: 3 }, { isr: [3] }, { lastKnownElr: [2, 3] }, { lastKnownElr: [3] }])(
    'an empty replica is unaffected in a partition with %o',
    (changes) => {
      expect(health({ directories, lastKnownElr: [2], ...changes }, { isNew: true })).toBe('online')
    },
  )

  it('an empty replica that is eligible remains eligible', () => {
    expect(health({ directories, lastKnownElr: [2], elr: [1] }, { isNew: true })).toBe('online')
  })
})

describe('a replica without its records', () => {
  it('is incomplete on a new disk, unless it is the only replica', () => {
    expect(health({ directories: [OTHER, OTHER, OTHER] }, { isNew: true })).toBe('incomplete')
    expect(health({ directories: [OTHER], replicas: [1] }, { isNew: true })).toBe('online')
    expect(health({ directories: [DIRECTORY_UNVERIFIED, OTHER, OTHER] }, { isNew: true })).toBe('online')
  })

  it('stays incomplete until the leader has added it to the ISR', () => {
    const directories = [DIRECTORY_INCOMPLETE, OTHER, OTHER]
    expect(health({ directories, leader: 2, isr: [2], elr: [1] })).toBe('incomplete')
    expect(health({ directories, leader: 2, isr: [2, 1] })).toBe('online')
  })

  it('may lead if it led last and no replica has any records', () => {
    const directories = [DIRECTORY_INCOMPLETE, DIRECTORY_INCOMPLETE, DIRECTORY_INCOMPLETE]
    expect(health({ directories, lastKnownElr: [1] })).toBe('online')
    expect(health({ directories, lastKnownElr: [2] })).toBe('incomplete')
  })
})

describe('a degraded replica, with min.insync.replicas=2', () => {
  const lostPeer = [OWN, DIRECTORY_LOST, OTHER]

  it.for<[LocalReplica['logState'], string, string, Partial<PartitionRegistration>]>([
    ['unreadable', 'lost', 'even as the last ISR member', { leader: 1, isr: [1] }],
    ['damaged', 'online', 'as the last ISR member', { leader: 1, isr: [1] }],
    ['damaged', 'lost', 'as a leader with a follower', { leader: 1, isr: [1, 2] }],
    ['damaged', 'online', 'as a leader whose follower is lost', { leader: 1, isr: [1, 2], directories: lostPeer }],
    ['damaged', 'online', 'as a follower that writes depend on', { leader: 2, isr: [1, 2] }],
    ['full', 'lost', 'as a follower that writes depend on', { leader: 2, isr: [1, 2] }],
    ['damaged', 'lost', 'as a spare follower', { leader: 2, isr: [1, 2, 3] }],
    ['damaged', 'lost', 'outside the ISR', { leader: 2, isr: [2] }],
    ['damaged', 'lost', 'if another replica is eligible', { elr: [1, 2] }],
    ['full', 'online', 'if another replica is eligible', { elr: [1, 2] }],
    ['damaged', 'online', 'if the other eligible replica is lost', { elr: [1, 2], directories: lostPeer }],
  ])('that is %s is %s %s', ([logState, expected, , partition]) => {
    const directories = [OWN, OTHER, OTHER]
    expect(health({ directories, ...partition }, { logState, minInsyncReplicas: 2 })).toBe(expected)
  })

  it('is not mistaken for an empty one if its log cannot be opened', () => {
    const directories = [DIRECTORY_LOST, OTHER, OTHER]
    expect(health({ directories }, { logState: 'unreadable', isNew: true })).toBe('lost')
  })
})
