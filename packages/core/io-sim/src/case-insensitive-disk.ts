import type { Disk } from '@ottla/base'
import { DirNode } from './file-tree.ts'
import type { SimDisk } from './sim-disk.ts'

/** Mounts `sim` as a case-insensitive, case-preserving file system, the default on macOS and Windows. */
export function mountCaseInsensitive(sim: SimDisk): Disk {
  const disk = sim.mount()
  const resolve = (path: string): string => {
    let resolved = ''
    for (const name of path.split('/').filter((part) => part !== '')) {
      const parent = sim.tree.find(resolved)
      const siblings = parent instanceof DirNode ? [...parent.entries.keys()] : []
      resolved += `/${siblings.find((sibling) => sibling.toLowerCase() === name.toLowerCase()) ?? name}`
    }
    return resolved || '/'
  }
  return {
    open: (path, mode) => disk.open(resolve(path), mode),
    list: (path) => disk.list(resolve(path)),
    stat: (path) => disk.stat(resolve(path)),
    makeDir: (path) => disk.makeDir(resolve(path)),
    rename: (from, to) => disk.rename(resolve(from), resolve(to)),
    remove: (path) => disk.remove(resolve(path)),
    removeDir: (path) => disk.removeDir(resolve(path)),
    syncDir: (path) => disk.syncDir(resolve(path)),
    space: (path) => disk.space(resolve(path)),
    lock: (path) => disk.lock(resolve(path)),
  }
}
