import { DiskError } from '@ottla/base'
import { FileContent } from './file-content.ts'

/** An in-memory directory tree with POSIX errors. Durability is tracked elsewhere, through `onNameChange`. */
export class FileTree {
  readonly root: DirNode = new DirNode()
  readonly #onNameChange: (change: NameChange) => void

  constructor(onNameChange: (change: NameChange) => void = () => {}) {
    this.#onNameChange = onNameChange
  }

  /** The file or directory at `path`, or null. */
  find(path: string): TreeNode | null {
    let node: TreeNode = this.root
    for (const name of splitPath(path)) {
      if (!(node instanceof DirNode)) return null
      const next = node.entries.get(name)
      if (next === undefined) return null
      node = next
    }
    return node
  }

  /** The file at `path`. If it is missing and `create` is set, an empty file is created. */
  file(operation: string, path: string, create: boolean, nowMs: number): FileNode {
    const found = this.find(path)
    if (found instanceof FileNode) return found
    if (found !== null) throw new DiskError(operation, path, 'EISDIR')
    const { dir, name } = this.#parent(operation, path)
    if (!create) throw new DiskError(operation, path, 'ENOENT')
    const file = new FileNode(nowMs)
    dir.entries.set(name, file)
    this.#onNameChange({ puts: [{ dir, name, node: file }], removes: [] })
    return file
  }

  dir(operation: string, path: string): DirNode {
    const found = this.find(path)
    if (found instanceof DirNode) return found
    throw new DiskError(operation, path, found === null ? 'ENOENT' : 'ENOTDIR')
  }

  makeDir(path: string): void {
    let dir = this.root
    for (const name of splitPath(path)) {
      const next = dir.entries.get(name)
      if (next instanceof FileNode) throw new DiskError('makeDir', path, 'EEXIST')
      if (next instanceof DirNode) {
        dir = next
        continue
      }
      const created = new DirNode()
      dir.entries.set(name, created)
      this.#onNameChange({ puts: [{ dir, name, node: created }], removes: [] })
      dir = created
    }
  }

  /** Returns the file that was replaced, or null. */
  rename(from: string, to: string): FileNode | null {
    const node = this.find(from)
    if (node === null) throw new DiskError('rename', from, 'ENOENT')
    const source = this.#parent('rename', from)
    const target = this.#parent('rename', to)
    const replaced = target.dir.entries.get(target.name)
    if (replaced === node) return null
    if (replaced instanceof DirNode) {
      if (!(node instanceof DirNode)) throw new DiskError('rename', to, 'EISDIR')
      if (replaced.entries.size > 0) throw new DiskError('rename', to, 'ENOTEMPTY')
    } else if (replaced !== undefined && node instanceof DirNode) {
      throw new DiskError('rename', to, 'ENOTDIR')
    }
    if (node instanceof DirNode && isBelow(to, from)) throw new DiskError('rename', to, 'EINVAL')
    source.dir.entries.delete(source.name)
    target.dir.entries.set(target.name, node)
    this.#onNameChange({ puts: [{ ...target, node }], removes: [{ ...source, node }] })
    return replaced instanceof FileNode ? replaced : null
  }

  /** Returns the removed file, or null if there was none. */
  remove(path: string): FileNode | null {
    const node = this.find(path)
    if (node === null) return null
    if (node instanceof DirNode) throw new DiskError('remove', path, 'EISDIR')
    const { dir, name } = this.#parent('remove', path)
    dir.entries.delete(name)
    this.#onNameChange({ puts: [], removes: [{ dir, name, node }] })
    return node
  }

  /** Removes `path` with its content, one name at a time like an operating system. Returns the removed files. */
  removeDir(path: string): FileNode[] {
    const node = this.find(path)
    if (node === null) return []
    if (node instanceof FileNode) throw new DiskError('removeDir', path, 'ENOTDIR')
    const removed: FileNode[] = []
    this.#removeChildren(node, removed)
    if (node !== this.root) {
      const { dir, name } = this.#parent('removeDir', path)
      dir.entries.delete(name)
      this.#onNameChange({ puts: [], removes: [{ dir, name, node }] })
    }
    return removed
  }

  /** Every file with its path, sorted by name. */
  *files(dir: DirNode = this.root, prefix = ''): Generator<{ path: string; file: FileNode }> {
    for (const [name, node] of [...dir.entries].sort(byName)) {
      const path = `${prefix}/${name}`
      if (node instanceof FileNode) yield { path, file: node }
      else yield* this.files(node, path)
    }
  }

  #removeChildren(dir: DirNode, removed: FileNode[]): void {
    for (const [name, node] of [...dir.entries].sort(byName)) {
      if (node instanceof DirNode) this.#removeChildren(node, removed)
      else removed.push(node)
      dir.entries.delete(name)
      this.#onNameChange({ puts: [], removes: [{ dir, name, node }] })
    }
  }

  #parent(operation: string, path: string): { dir: DirNode; name: string } {
    const names = splitPath(path)
    const name = names.pop()
    if (name === undefined) throw new DiskError(operation, path, 'EBUSY')
    let node: TreeNode = this.root
    for (const step of names) {
      if (!(node instanceof DirNode)) throw new DiskError(operation, path, 'ENOTDIR')
      const next = node.entries.get(step)
      if (next === undefined) throw new DiskError(operation, path, 'ENOENT')
      node = next
    }
    if (!(node instanceof DirNode)) throw new DiskError(operation, path, 'ENOTDIR')
    return { dir: node, name }
  }
}

export type TreeNode = FileNode | DirNode

export class FileNode {
  content: FileContent = new FileContent()
  modifiedMs: number
  constructor(modifiedMs: number) {
    this.modifiedMs = modifiedMs
  }
}

export class DirNode {
  entries: Map<string, TreeNode> = new Map()
}

/** One atomic directory change. A rename removes one entry and adds another. */
export interface NameChange {
  readonly puts: readonly DirEntry[]
  readonly removes: readonly DirEntry[]
}

export interface DirEntry {
  readonly dir: DirNode
  readonly name: string
  readonly node: TreeNode
}

/**
 * Splits a path into names. Relative paths start at the root, because the simulated process has no other working
 * directory.
 */
export function splitPath(path: string): string[] {
  const names: string[] = []
  for (const name of path.split('/')) {
    if (name === '' || name === '.') continue
    if (name === '..') names.pop()
    else names.push(name)
  }
  return names
}

export function normalPath(path: string): string {
  return `/${splitPath(path).join('/')}`
}

export function byName(a: readonly [string, unknown], b: readonly [string, unknown]): number {
  return a[0] < b[0] ? -1 : a[0] > b[0] ? 1 : 0
}

function isBelow(path: string, ancestor: string): boolean {
  return normalPath(path).startsWith(`${normalPath(ancestor)}/`)
}
