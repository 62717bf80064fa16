/** Watches a connector that a command has just started. */
import type { ConnectorStatus } from '@ottla/client/connect-rest'
import { callWorker, type WorkerOptions } from './connect-worker.ts'

/** How long the status may still show a failure from before the start. */
const STALE_FAILURE_WINDOW_MS = 5000

export type InstanceStatus = ConnectorStatus['connector']

export const hasFailed = ({ state }: InstanceStatus): boolean => state === 'FAILED'

/** The statuses of the connector and its tasks. Empty if the connector does not exist. */
export async function fetchStatuses(name: string, options: WorkerOptions): Promise<readonly InstanceStatus[]> {
  const path = `/connectors/${encodeURIComponent(name)}/status`
  const status = await callWorker(options, 'status', 'GET', path).catch(() => null)
  return status === null ? [] : [status.connector, ...status.tasks]
}

/** The first line of its reason, or null. `startMs` is a value of `performance.now()`. */
export function findNewFailure(
  statuses: readonly InstanceStatus[],
  previous: InstanceStatus | undefined,
  startMs: number,
): string | null {
  const failed = statuses.find(hasFailed)
  const mayBeStale =
    previous !== undefined && failed?.trace === previous.trace && performance.now() - startMs < STALE_FAILURE_WINDOW_MS
  return failed === undefined || mayBeStale ? null : (failed.trace?.split('\n')[0] ?? 'no reason')
}
