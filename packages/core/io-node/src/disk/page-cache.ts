import { readFile, readlink, stat } from 'node:fs/promises'
import { basename } from 'node:path'

/** These have a directory `/sys/fs/TYPE/DEVICE` for as long as a device is mounted. */
const FILE_SYSTEM_TYPES = ['ext4', 'xfs']

/**
 * See `Disk.pageCacheId`. It is known only for ext4 and XFS on Linux.
 *
 * A volume can be detached and mounted again within one boot, so the boot id is not enough. Device numbers and mount
 * ids do not help: the kernel reuses them, and a container gets a new mount id at each restart. The file system's
 * directory in sysfs, however, is created by its first mount and removed with its last one, and sysfs does not reuse
 * inode numbers.
 */
export async function pageCacheIdOf(path: string): Promise<string | null> {
  try {
    const bootId = (await readFile('/proc/sys/kernel/random/boot_id', 'latin1')).trim()
    const { dev } = await stat(path, { bigint: true })
    const device = basename(await readlink(`/sys/dev/block/${majorOf(dev)}:${minorOf(dev)}`))
    const mount = await Promise.any(
      FILE_SYSTEM_TYPES.map((type) => stat(`/sys/fs/${type}/${device}`, { bigint: true })),
    )
    return `${bootId}/${device}/${mount.ino}`
  } catch {
    return null
  }
}

/** Linux has 12 bits for the major number of a device, between the two parts of its minor number. */
function majorOf(dev: bigint): bigint {
  return (dev >> 8n) & 0xfffn
}

function minorOf(dev: bigint): bigint {
  return (dev & 0xffn) | ((dev >> 12n) & 0xfff00n)
}
