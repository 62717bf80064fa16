/** Divides the descriptors of the process between files and connections. */
import { BoundedDisk } from '@ottla/base'
import type { NodeWorld } from '../node-options.ts'

/** The fraction of the descriptor limit for files. The rest is for connections. */
const FILES_FRACTION = 0.5
/** The minimum open file budget, however low the descriptor limit is. */
const MIN_FILES = 16

/** Wraps the disk so that the node can have more partitions than `ulimit -n` allows open files. */
export function withDescriptorLimit(world: NodeWorld): NodeWorld {
  const { disk, clock, logger } = world
  const limit = disk.maxOpenFiles ?? Infinity
  if (limit === Infinity) return world
  const maxOpenFiles = Math.max(MIN_FILES, Math.floor(limit * FILES_FRACTION))
  return { ...world, disk: new BoundedDisk({ disk, clock, logger: logger.child('disk'), maxOpenFiles }) }
}
