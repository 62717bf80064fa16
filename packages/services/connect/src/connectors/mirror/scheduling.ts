/** Periodic scheduling and task assignment for the three MirrorMaker connectors. */
import { type Clock, type Logger, sleep } from '@ottla/base'
import { minOf } from '@ottla/base/arrays'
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
    await sleep(clock, Math.max(minOf(next.values()) - clock.monotonic(), 1), signal)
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

/**
 * The task's items in the setting `name`, limited to those that its configuration selects. The assignment comes from
 * the config topic, where it may be forged, or stem from a process with a different file.
 */
export function assignedItems(
  { props, logger }: { readonly props: Props; readonly logger: Logger },
  name: string,
  isSelected: (item: string) => boolean,
): string[] {
  const items = (props[name] ?? '').split(',').filter((item) => item !== '')
  const skipped = items.filter((item) => !isSelected(item))
  if (skipped.length > 0) {
    logger.log('error', 'skipping assigned partitions or groups that the local configuration does not select', {
      count: skipped.length,
      first: skipped[0]!,
      advice: 'give all processes the same file',
    })
  }
  return items.filter(isSelected)
}
