/** How a node reacts to a hung disk. Its broker fences itself: see `SelfFencing`. */
import { METADATA_LOG_DIR } from '@ottla/raft'
import type { NodeContext } from '../lifecycle/context.ts'
import type { WatchedDisk } from '../storage/watched-disk.ts'
import type { NodeMetadata } from './metadata.ts'

/** Describes the oldest overdue disk call, or returns null if the disk is responsive. */
export function describeHang({ overdue: [call], timeoutMs }: WatchedDisk): string | null {
  return call === undefined
    ? null
    : `the disk is unresponsive: ${call.operation} of ${call.path} has taken more than ${timeoutMs} ms`
}

/** Logs the start and end of a hang, and resigns the quorum leadership if there are other voters. */
export function watchForHangs({ options, closers, disk }: NodeContext, { quorum }: NodeMetadata): void {
  const { logger } = options.world
  let wasHanging = false
  const unsubscribe = disk.subscribe(() => {
    const hang = describeHang(disk)
    const isNew = hang !== null && !wasHanging
    wasHanging = hang !== null
    if (hang === null) return logger.log('info', 'the disk is responding again')
    if (isNew) logger.log('error', `${hang} (ottla.disk.timeout.ms). Other nodes will take over, if available`)
    // A re-elected node was able to persist its vote, so it may lead while only another directory hangs.
    const mustResign = isNew || disk.overdue.some(({ path }) => path.includes(METADATA_LOG_DIR))
    if (mustResign && quorum.term !== null && quorum.controllers.size > 1) quorum.resign(quorum.term.epoch)
  })
  closers.add('disk hang listener', unsubscribe)
}
