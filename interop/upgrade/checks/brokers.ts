// What brokers store, and the small stores of the command line.
import { expect } from 'vitest'
import { type Check, type Project, WAIT } from '../project.ts'

const numbers = (from: number, to: number): string[] => Array.from({ length: to - from }, (_, n) => `${from + n}`)

async function send(project: Project, topic: string, values: readonly string[]): Promise<void> {
  await using producer = project.kafka.producer()
  const timestamp = project.now()
  await producer.sendBatch(
    topic,
    values.map((value) => ({ key: `key-${Number(value) % 7}`, value, timestamp })),
  )
}

const sorted = (values: readonly (string | null)[]): unknown[] => values.toSorted((a, b) => Number(a) - Number(b))

export const topics: Check = {
  name: 'topics with their configs, and the offsets of groups',
  store: async (project) => {
    const admin = project.kafka.admin()
    await admin.topics.create([
      { name: 'plain', partitions: 3 },
      { name: 'compacted', partitions: 1, configs: { 'cleanup.policy': 'compact' } },
    ])
    await send(project, 'plain', numbers(0, 50))
    await send(project, 'compacted', numbers(0, 20))
    await admin.groups.commit('readers', [{ topic: 'compacted', partition: 0, offset: 5, metadata: 'a note' }])
  },
  interrupt: (project) => send(project, 'plain', numbers(50, 60)),
  verify: async (project) => {
    await send(project, 'plain', numbers(60, 70))
    expect(sorted(await project.values('plain'))).toEqual(numbers(0, 70))
    expect(await project.values('compacted')).toEqual(numbers(0, 20))
    expect(await project.ottla('topic', 'config', 'compacted')).toMatch(/cleanup\.policy\s+compact/)
    expect(await project.kafka.admin().groups.committed('readers')).toMatchObject([{ offset: 5, metadata: 'a note' }])
  },
}

async function transact(project: Project, value: string, isAborted = false): Promise<void> {
  await using producer = project.kafka.producer({ transactionalId: 'ledger' })
  const abort = new Error('abort')
  await producer
    .transact(async (transaction) => {
      await transaction.send('ledger', { value, timestamp: project.now() })
      if (isAborted) throw abort
    })
    .catch((error: unknown) => expect(error).toBe(abort))
}

export const transactions: Check = {
  name: 'committed and aborted transactions',
  store: async (project) => {
    await project.kafka.admin().topics.create({ name: 'ledger', partitions: 1 })
    await transact(project, 'first')
    await transact(project, 'aborted', true)
  },
  interrupt: (project) => transact(project, 'second'),
  verify: async (project) => {
    await transact(project, 'third')
    await expect.poll(() => project.values('ledger'), WAIT).toEqual(['first', 'second', 'third'])
  },
}

/** Acknowledges jobs until it has seen `last`. */
async function work(project: Project, last: string): Promise<string[]> {
  const jobs: string[] = []
  await using worker = project.kafka.shareConsumer({ groupId: 'workers', topics: ['jobs'] })
  await worker.run({
    eachRecord: ({ value }) => {
      jobs.push(String(value))
      if (String(value) === last) worker.stop()
    },
  })
  return jobs
}

export const shareGroups: Check = {
  name: 'the acknowledgements of a share group',
  store: async (project) => {
    const admin = project.kafka.admin()
    await admin.topics.create({ name: 'jobs', partitions: 1 })
    await admin.configs.change({ type: 'group', name: 'workers' }, { set: { 'share.auto.offset.reset': 'earliest' } })
    await send(project, 'jobs', numbers(0, 3))
    await work(project, '2')
  },
  verify: async (project) => {
    await send(project, 'jobs', numbers(3, 5))
    expect(await work(project, '4')).toEqual(numbers(3, 5))
  },
}

export const tieredStorage: Check = {
  name: 'records that are only in tiered storage',
  store: async (project) => {
    const configs = { 'remote.storage.enable': 'true', 'retention.ms': '-1', 'local.retention.ms': '1000' }
    await project.kafka.admin().topics.create({ name: 'history', partitions: 1, configs })
    await send(project, 'history', numbers(0, 30))
    const localStart = async (): Promise<number | undefined> =>
      (await project.kafka.admin().offsets.list('history', 'local-start'))[0]?.offset
    await expect.poll(localStart, WAIT).toBe(30)
  },
  verify: async (project) => {
    await send(project, 'history', numbers(30, 35))
    await expect.poll(() => project.values('history'), WAIT).toEqual(numbers(0, 35))
  },
}

export const settings: Check = {
  name: 'users, quotas, the topic catalog and profiles',
  store: async (project) => {
    await project.kafka.admin().users.setPassword('ada', { password: 'a long password' })
    await project.kafka.admin().topics.create({ name: 'described', partitions: 1 })
    await project.ottla('quota', 'set', '--user', 'ada', 'produce=5000000')
    await project.ottla('topic', 'catalog', 'described', '--owner', 'checkout', '--tag', 'finance')
    await project.ottla('profile', 'create', 'staging', '-b', project.addresses.kafka)
  },
  verify: async (project) => {
    const admin = project.kafka.admin()
    expect(await admin.users.list()).toMatchObject([{ name: 'ada' }])
    expect(await admin.quotas.list()).toMatchObject([{ values: { producer_byte_rate: 5_000_000 } }])
    expect(await project.ottla('topic', 'catalog', 'described', '-o', 'json')).toMatch(/checkout.*finance/s)
    expect(await project.ottla('profile', 'ls')).toContain('staging')
  },
}
