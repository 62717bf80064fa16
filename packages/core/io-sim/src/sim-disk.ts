import {
  type Clock,
  type Disk,
  type DiskEntry,
  DiskError,
  type DiskFile,
  type DiskLock,
  type DiskStat,
  type OpenMode,
} from '@ottla/base'
import { DiskFaults, type DiskOperation } from './disk-faults.ts'
import { Durability, type PowerCutOptions, planPowerCut } from './durability.ts'
import { FileContent } from './file-content.ts'
import { FileNode, FileTree, type TreeNode } from './file-tree.ts'
import { MountedDisk } from './mounted-disk.ts'
import { SimRandom } from './sim-random.ts'
import type { Trace } from './trace.ts'

/**
 * A simulated disk with crash semantics. `kill` preserves all written data. `powerCut` preserves synced data, and the
 * options or the seed decide about the rest. The object is both the test's control surface and the Disk of the current
 * process; `mount` returns only the Disk.
 */
export class SimDisk implements Disk {
  readonly isAlwaysCaseSensitive = true
  readonly faults: DiskFaults = new DiskFaults()
  /** The duration of an operation in milliseconds. */
  latency: DiskLatency
  /** The size of the disk. A write beyond it stores the bytes that fit and fails with ENOSPC. */
  capacityBytes: number
  /** The file descriptor limit, beyond which `open` fails with EMFILE. */
  maxOpenFiles: number
  /** If true, `sync` succeeds without flushing anything. */
  lying = false

  readonly clock: Clock
  readonly random: SimRandom
  readonly trace: Trace | null
  readonly tree: FileTree
  durability: Durability = new Durability()
  readonly #locks = new Set<TreeNode>()
  #mounted: MountedDisk
  #usedBytes = 0
  #powerCuts = 0

  constructor(options: SimDiskOptions) {
    this.clock = options.clock
    this.random = options.random ?? new SimRandom(0)
    this.trace = options.trace ?? null
    this.latency = options.latency ?? (() => 0)
    this.capacityBytes = options.capacityBytes ?? Infinity
    this.maxOpenFiles = options.maxOpenFiles ?? Infinity
    this.tree = new FileTree((change) => this.durability.recordNames(change))
    this.#mounted = new MountedDisk(this)
  }

  /** The disk for the process that runs now. After `kill` or `powerCut` its operations never complete. */
  mount(): Disk {
    return this.#mounted
  }

  /** The process dies, with its open files, locks and running operations. All written data is kept. */
  kill(): void {
    this.trace?.event('disk-kill')
    this.#mounted.die()
    this.#locks.clear()
    this.#mounted = new MountedDisk(this)
  }

  /** Pauses the process (SIGSTOP). No operation completes before `resume`. */
  pause(): void {
    this.#mounted.pause()
  }

  resume(): void {
    this.#mounted.resume()
  }

  powerCut(options: PowerCutOptions = {}): void {
    this.kill()
    this.trace?.event('disk-power-cut')
    this.#powerCuts++
    this.durability.cut(this.tree.root, planPowerCut(options, this.random))
    this.recount()
  }

  /** Copies the disk on the same clock, to try several crash outcomes from one state. */
  clone(random: SimRandom = this.random): SimDisk {
    const copy = new SimDisk({
      clock: this.clock,
      random,
      latency: this.latency,
      capacityBytes: this.capacityBytes,
      maxOpenFiles: this.maxOpenFiles,
    })
    copy.durability = this.durability.copy(this.tree.root, copy.tree.root)
    copy.lying = this.lying
    copy.#powerCuts = this.#powerCuts
    copy.recount()
    return copy
  }

  /** The bytes of a file as a process would read them now. null if there is no file. For assertions. */
  peek(path: string): Buffer | null {
    const node = this.tree.find(path)
    return node instanceof FileNode ? bytesOf(node.content) : null
  }

  /** The flushed bytes of a file, from a position on. */
  peekDurable(path: string, position = 0): Buffer | null {
    const node = this.tree.find(path)
    return node instanceof FileNode ? bytesOf(this.durability.durableContent(node), position) : null
  }

  unsyncedBytes(path: string): number {
    const node = this.tree.find(path)
    return node instanceof FileNode ? this.durability.unsyncedBytes(node) : 0
  }

  /** Paths of all files, sorted within each directory. */
  paths(): string[] {
    return [...this.tree.files()].map(({ path }) => path)
  }

  /** Damages a file: the result of `change` becomes its flushed content. */
  corrupt(path: string, change: (content: Buffer) => Uint8Array): void {
    const node = this.tree.file('corrupt', path, false, 0)
    const changed = change(bytesOf(node.content))
    const content = new FileContent()
    content.write(changed, 0)
    node.content = content
    this.durability.replace(node, content)
    this.recount()
  }

  /** `bit` 0 is the lowest bit of byte 0. */
  flipBit(path: string, bit: number): void {
    this.corrupt(path, (content) => {
      const index = Math.floor(bit / 8)
      content[index] = content[index]! ^ (1 << (bit % 8))
      return content
    })
  }

  truncateAtRest(path: string, size: number): void {
    this.corrupt(path, (content) => content.subarray(0, size))
  }

  deleteAtRest(path: string): void {
    this.tree.remove(path)
    this.durability.flushNames(this.tree.dir('corrupt', `${path}/..`))
    this.recount()
  }

  get openFiles(): number {
    return this.#mounted.openFiles
  }

  get usedBytes(): number {
    return this.#usedBytes
  }

  /** Counts bytes that the process added or freed. */
  account(bytes: number): void {
    this.#usedBytes += bytes
  }

  recount(): void {
    this.#usedBytes = 0
    for (const { file } of this.tree.files()) this.#usedBytes += file.content.size
  }

  takeLock(node: TreeNode, path: string): DiskLock {
    if (this.#locks.has(node)) throw new DiskError('lock', path, 'ELOCKED')
    this.#locks.add(node)
    const mounted = this.#mounted
    return {
      release: async () => {
        if (mounted.alive) this.#locks.delete(node)
      },
    }
  }

  open(path: string, mode: OpenMode): Promise<DiskFile> {
    return this.#mounted.open(path, mode)
  }

  list(path: string): Promise<DiskEntry[]> {
    return this.#mounted.list(path)
  }

  stat(path: string): Promise<DiskStat | null> {
    return this.#mounted.stat(path)
  }

  makeDir(path: string): Promise<void> {
    return this.#mounted.makeDir(path)
  }

  rename(from: string, to: string): Promise<void> {
    return this.#mounted.rename(from, to)
  }

  remove(path: string): Promise<void> {
    return this.#mounted.remove(path)
  }

  removeDir(path: string): Promise<void> {
    return this.#mounted.removeDir(path)
  }

  syncDir(path: string): Promise<void> {
    return this.#mounted.syncDir(path)
  }

  space(path: string): Promise<{ totalBytes: number; freeBytes: number }> {
    return this.#mounted.space(path)
  }

  pageCacheId(): Promise<string> {
    return Promise.resolve(`boot ${this.#powerCuts}`)
  }

  lock(path: string): Promise<DiskLock> {
    return this.#mounted.lock(path)
  }
}

export interface SimDiskOptions {
  readonly clock: Clock
  /** Decides which data survives a power cut, and how many bytes a failing write stores. */
  readonly random?: SimRandom
  readonly latency?: DiskLatency
  readonly capacityBytes?: number
  /** Default: no limit. */
  readonly maxOpenFiles?: number
  readonly trace?: Trace
}

/** Returns the duration in milliseconds of an operation on `bytes` bytes. 0 completes immediately. */
export type DiskLatency = (operation: DiskOperation, bytes: number) => number

function bytesOf(content: FileContent, position = 0): Buffer {
  const bytes = Buffer.alloc(Math.max(0, content.size - position))
  content.read(bytes, position)
  return bytes
}
