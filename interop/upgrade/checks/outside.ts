// Stored data that refers to a server outside the project.
import { Kafka } from '@ottla/client'
import { expect } from 'vitest'
import { PASSWORD, type Postgres, USER } from '../../connect/servers/postgres.ts'
import { type Check, type Project, WAIT } from '../project.ts'

export function capture(postgres: Postgres): Check {
  const url = `postgres://${USER}:${encodeURIComponent(PASSWORD)}@127.0.0.1:${postgres.port}/postgres`
  const create = (project: Project) => project.ottla('connect', 'create', url, '--changes', '--tables', 'items')
  const replication = () =>
    postgres.sql('SELECT slot_name FROM pg_replication_slots UNION ALL SELECT pubname FROM pg_publication')
  /** A capture delivers at least once. */
  const names = async (project: Project): Promise<string[]> => {
    const topics = await project.kafka.admin().topics.list()
    const topic = topics.find(({ name }) => name.endsWith('items'))
    const values = topic === undefined ? [] : await project.values(topic.name)
    return [...new Set(values.flatMap((value) => value?.match(/item-\w+/g) ?? []))].sort()
  }
  let before = ''
  return {
    name: 'a PostgreSQL capture with its slot and publication',
    store: async (project) => {
      await postgres.sql("CREATE TABLE items (id int PRIMARY KEY, name text); INSERT INTO items VALUES (1, 'item-1')")
      await create(project)
      await expect.poll(() => names(project), WAIT).toEqual(['item-1'])
      await postgres.sql("INSERT INTO items VALUES (2, 'item-2')")
      await expect.poll(() => names(project), WAIT).toEqual(['item-1', 'item-2'])
      before = await replication()
    },
    verify: async (project) => {
      await postgres.sql("INSERT INTO items VALUES (3, 'item-3')")
      await expect.poll(() => names(project), WAIT).toHaveLength(3)
      await create(project)
      await postgres.sql("INSERT INTO items VALUES (4, 'item-4')")
      await expect.poll(() => names(project), WAIT).toEqual(['item-1', 'item-2', 'item-3', 'item-4'])
      expect(await replication()).toBe(before)
    },
  }
}

/** `source` is the address of a cluster with the topic `mirrored`. */
export function mirror(source: string): Check {
  const send = async (value: string, offset: number): Promise<void> => {
    await using kafka = new Kafka({ brokers: [source], logger: 'error' })
    await kafka.producer().send('mirrored', { value })
    await kafka.admin().groups.commit('remote-readers', [{ topic: 'mirrored', partition: 0, offset }])
  }
  const expectMirrored = async (project: Project, values: readonly string[]): Promise<void> => {
    await expect.poll(() => project.values('mirrored').catch(() => []), WAIT).toEqual(values)
    const committed = () => project.kafka.admin().groups.committed('remote-readers')
    await expect.poll(committed, WAIT).toMatchObject([{ offset: values.length }])
  }
  return {
    name: 'a mirror with the offsets of a group',
    store: async (project) => {
      await send('first', 1)
      const selection = ['--topics', 'mirrored', '--groups', 'remote-readers', '--no-schemas']
      await project.ottla('mirror', 'create', 'dr', '--from', source, ...selection)
      await expectMirrored(project, ['first'])
    },
    verify: async (project) => {
      await send('second', 2)
      await expectMirrored(project, ['first', 'second'])
    },
  }
}
