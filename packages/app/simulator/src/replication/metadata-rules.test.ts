import { DIRECTORY_INCOMPLETE, type MetadataImage, type PartitionRegistration } from '@ottla/metadata'
import { describe, expect, it } from 'vitest'
import { RuleViolations } from '../broken-rules.ts'
import type { Cluster } from '../cluster.ts'
import { MetadataRules } from './metadata-rules.ts'
import { REPLICA_RULES } from './replica-rules.ts'

const PARTITION = {
  replicas: [1, 2, 3],
  directories: ['a', 'b', 'c'],
  leader: 1,
  isr: [1, 2],
  elr: [],
  lastKnownElr: [],
  addingReplicas: [],
  removingReplicas: [],
  leaderEpoch: 5,
}

type Change = Partial<PartitionRegistration>

/** The metadata with one partition. The broker `returning` has this epoch. */
function imageOf(change: Change, epoch = 7, returning = 2): MetadataImage {
  const topic = { name: 'orders', partitions: new Map([[0, { ...PARTITION, ...change }]]) }
  const topics = { topicsById: new Map([['id', topic]]), topicById: () => topic }
  const cluster = { broker: (id: number) => ({ epoch: id === returning ? epoch : 7 }) }
  return { topics, cluster } as unknown as MetadataImage
}

/** The names of the rules that these changes break. Nobody asks a broker to stop. Broker 1 lacks committed records. */
function broken(...images: readonly MetadataImage[]): string[] {
  const brokers = [1, 2, 3].map((id) => ({ id, stops: 0, running: null }))
  const rules = new RuleViolations(REPLICA_RULES)
  const metadata = new MetadataRules({ brokers } as unknown as Cluster, rules, (broker) => broker !== 1)
  const unregistered = { topics: images[0]?.topics, cluster: { broker: () => undefined } } as unknown as MetadataImage
  for (const [at, image] of images.entries()) metadata.changed(images[at - 1] ?? unregistered, image)
  return rules.violations.map(({ invariant }) => invariant)
}

describe('the rules of the metadata', () => {
  it('the next leader is in the ISR or the ELR', () => {
    expect(broken(imageOf({}), imageOf({ leader: 2, isr: [2] }))).toEqual([])
    expect(broken(imageOf({ elr: [3] }), imageOf({ leader: 3, isr: [3] }))).toEqual([])
    expect(broken(imageOf({}), imageOf({ leader: 3, isr: [3] }))).toEqual(['I14'])
  })

  it('a replica that completes a reassignment by joining the ISR may replace the removed leader', () => {
    const shrinking = imageOf({ removingReplicas: [1] })
    const completed = { replicas: [3, 2], leader: 3, isr: [2, 3] }
    expect(broken(shrinking, imageOf(completed))).toEqual([])
    expect(broken(imageOf({}), imageOf(completed))).toEqual(['I14'])
    expect(broken(shrinking, imageOf({ ...completed, isr: [3] }))).toEqual(['I14'])
    const withoutRecords = imageOf({ replicas: [1, 2], leader: 1, isr: [2, 1] })
    expect(broken(imageOf({ leader: 3, isr: [3, 2], removingReplicas: [3] }), withoutRecords)).toEqual(['I14'])
  })

  it('without ISR and ELR, the leader has all committed records, also if it is the last known leader', () => {
    const isDeleting = imageOf({ leader: -1, isr: [], lastKnownElr: [1] })
    expect(broken(isDeleting, imageOf({ isr: [1] }))).toEqual(['I14'])
    expect(broken(isDeleting, imageOf({ leader: 3, isr: [3] }))).toEqual([])
  })

  it('a replica that reports lost records is not eligible, and the next leader must still have them all', () => {
    const waiting = imageOf({ leader: -1, isr: [], elr: [2] })
    const directories = ['a', DIRECTORY_INCOMPLETE, 'c']
    expect(broken(waiting, imageOf({ leader: 3, isr: [3] }))).toEqual(['I14'])
    expect(broken(waiting, imageOf({ leader: 3, isr: [3], directories }))).toEqual([])
    expect(broken(waiting, imageOf({ leader: 1, isr: [1], directories }))).toEqual(['I14'])
  })

  it('a broker that comes back after a crash is in no ISR, and in an ELR only with all committed records', () => {
    expect(broken(imageOf({}), imageOf({ isr: [1] }, 8))).toEqual([])
    expect(broken(imageOf({}), imageOf({}, 8))).toEqual(['I7'])
    expect(broken(imageOf({}), imageOf({ isr: [1], elr: [2] }, 8))).toEqual([])
    const others = { leader: 3, isr: [3] }
    expect(broken(imageOf(others), imageOf({ ...others, elr: [1] }, 8, 1))).toEqual(['I7'])
  })
})
