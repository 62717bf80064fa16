/** Periodic scheduling and task assignment for the three MirrorMaker connectors. */
import { type Clock, sleep } from '@ottla/base'
import type { Props } from '../../config/read.ts'

/** Yields the names of due jobs, starting with all of them. An interval of Infinity disables a job. */
export async function* dueJobs<N extends string>(
  clock: Clock,
  signal: AbortSignal,
  intervalsMs: Readonly<Record<N, number>>,
): AsyncIterable<ReadonlySet<N>> {
  const names = (Object.keys(intervalsMs) as N[]).filter((name) => intervalsMs[name] < Infinity)
  const next = new Map(names.map((name) => [name, clock.monotonic()]))
  while (!signal.aborted && names.length > 0) {
    const now = clock.monotonic()
    const due = names.filter((name) => next.get(name)! <= now)
    for (const name of due) next.set(name, now + intervalsMs[name])
    if (due.length > 0) yield new Set(due)
    await sleep(clock, Math.max(Math.min(...next.values()) - clock.monotonic(), 1), signal)
  }
}

/** Distributes items round-robin across tasks, as a list in the setting `name`. */
export function assignRoundRobin(name: string, items: readonly string[], maxTasks: number): Props[] {
  const count = Math.min(maxTasks, items.length)
  return Array.from({ length: count }, (_, task) => ({
    [name]: items.filter((_item, index) => index % count === task).join(','),
    'task.index': String(task),
  }))
}

export function assignedItems(props: Props, name: string): string[] {
  return (props[name] ?? '').split(',').filter((item) => item !== '')
}
