/** Keeps the checkpoint of a copy among its connector's offsets. Only task 0 uses it. */
import type { Kafka } from '@ottla/client'
import { type BacklogCheckpoint, TableBacklog } from '@ottla/platform/table-backlog'
import type { Task, TaskHost } from './task.ts'

const CHECKPOINT_PARTITION = { ottla: 'backlog' }

export class CopyBacklog extends TableBacklog {
  constructor(host: TaskHost, task: Task, topic: string, { kafka, groupId }: { kafka: Kafka; groupId: string }) {
    super({
      kafka,
      groupId,
      topic,
      clock: host.clock,
      signal: () => task.signal,
      load: () => host.offsets.offset(task.connector, CHECKPOINT_PARTITION) as BacklogCheckpoint | null,
      store: (offset) => host.offsets.write(task.connector, [{ partition: CHECKPOINT_PARTITION, offset }]),
    })
  }
}
