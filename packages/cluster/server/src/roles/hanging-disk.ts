/** What a node does while its disk hangs. Its broker fences itself: see `SelfFencing`. */
import { METADATA_LOG_DIR } from '@ottla/raft'
import type { NodeContext } from '../lifecycle/parts.ts'
import type { WatchedDisk } from '../storage/watched-disk.ts'
import type { NodeMetadata } from './metadata.ts'

/** Describes the oldest call that does not return. null if the disk works. */
export function hangOf({ overdue: [call], limitMs }: WatchedDisk): string | null {
  return call === undefined ? null : `the disk hangs: ${call.operation} of ${call.path} takes more than ${limitMs} ms`
}

/** Logs the begin and the end of a hang, and gives up the lead of the quorum if there are other voters. */
export function watchForHangs({ options, closers, disk }: NodeContext, { quorum }: NodeMetadata): void {
  const { logger } = options.world
  let wasHanging = false
  const unsubscribe = disk.subscribe(() => {
    const hang = hangOf(disk)
    const isNew = hang !== null && !wasHanging
    wasHanging = hang !== null
    if (hang === null) return logger.log('info', 'the disk works again')
    if (isNew) logger.log('error', `${hang} (ottla.disk.timeout.ms). Other nodes take over if there are any`)
    // If this node is elected again, it could store its vote. It may lead as long as only another directory hangs.
    const mustResign = isNew || disk.overdue.some(({ path }) => path.includes(METADATA_LOG_DIR))
    if (mustResign && quorum.term !== null && quorum.controllers.size > 1) quorum.resign(quorum.term.epoch)
  })
  closers.add('reactions to a hanging disk', unsubscribe)
}
