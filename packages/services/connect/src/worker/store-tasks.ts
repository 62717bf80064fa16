/** Replaces a connector's task configs in the config topic. */
import { isDeepStrictEqual } from 'node:util'
import type { Props } from '../config/read.ts'
import type { Connector } from '../connector.ts'
import type { ConfigStore } from './config-store.ts'
import type { WorkerContext } from './task.ts'
import { TaskClients } from './task-clients.ts'

export function transactionalIdOf({ worker }: WorkerContext, connector: string, task: number): string {
  return `${worker['group.id']}-${connector}-${task}`
}

export interface NewTasks {
  readonly name: string
  readonly connector: Connector
  /** The connector config, with references resolved. */
  readonly resolved: Props
  readonly tasks: readonly Props[]
}

/**
 * A new task fences only its predecessor with the same id, but work can move between ids. With exactly-once, all old
 * tasks are therefore removed and fenced before the new ones are written.
 */
export async function storeTasks(host: WorkerContext, configs: ConfigStore, desired: NewTasks): Promise<void> {
  const { name, connector, resolved, tasks } = desired
  const old = configs.get(name)?.tasks ?? []
  if (isDeepStrictEqual(tasks, old)) return
  const count = Math.max(old.length, tasks.length)
  const isExactlyOnce = host.worker['exactly.once.source.support'] === 'enabled'
  if (connector.type === 'source' && isExactlyOnce && count > 1 && tasks.length > 0) {
    if (old.length > 0) await configs.write({ type: 'commit', connector: name, tasks: 0 })
    const clients = new TaskClients(host, resolved)
    const fence = async (task: number): Promise<void> => {
      await using producer = clients.producer({ transactionalId: transactionalIdOf(host, name, task) })
      await (await producer.beginTransaction()).abort()
    }
    await clients.using(async () => {
      await Promise.all(Array.from({ length: count }, (_, task) => fence(task)))
    })
  }
  await configs.write(...tasks.map((config, task) => ({ type: 'task' as const, connector: name, task, config })), {
    type: 'commit',
    connector: name,
    tasks: tasks.length,
  })
}
