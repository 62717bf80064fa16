import { pushAll, shuffle } from '@ottla/base/arrays'
import { FileContent } from './file-content.ts'
import { DirNode, FileNode, type NameChange, type TreeNode } from './file-tree.ts'
import type { SimRandom } from './sim-random.ts'

/** Tracks what survives a power failure: the synced content of each file and directory, and the pending changes. */
export class Durability {
  readonly #files = new WeakMap<FileNode, FileState>()
  readonly #dirs = new WeakMap<DirNode, Map<string, TreeNode>>()
  #pendingNameChanges: NameChange[] = []
  #sequence = 0
  #version = 0

  /** Incremented whenever directory entries or synced bytes change. */
  get version(): number {
    return this.#version
  }

  recordNames(change: NameChange): void {
    this.#version++
    this.#pendingNameChanges.push(change)
  }

  recordWrite(file: FileNode, position: number, bytes: Buffer): void {
    this.#state(file).pending.push({ kind: 'write', sequence: this.#sequence++, position, bytes })
  }

  recordTruncate(file: FileNode, size: number): void {
    this.#state(file).pending.push({ kind: 'truncate', sequence: this.#sequence++, size })
  }

  /** A sequence number that covers all changes so far, for `flush` and `forget`. */
  mark(): number {
    return this.#sequence
  }

  /** Writes recorded before `mark` are now on the disk. */
  flush(file: FileNode, mark: number): void {
    this.#version++
    const state = this.#state(file)
    for (const change of state.pending) {
      if (change.sequence < mark) applyChange(state.durable, change)
    }
    state.pending = state.pending.filter((change) => change.sequence >= mark)
  }

  /** The flush of the writes before `mark` failed. They stay readable in the page cache, but never reach the disk. */
  forget(file: FileNode, mark: number): void {
    const state = this.#state(file)
    state.pending = state.pending.filter((change) => change.sequence >= mark)
  }

  /** Syncs a directory's entries. A rename across directories is synced atomically. */
  flushNames(dir: DirNode): void {
    const dirs = new Set([dir])
    const flushed = new Set<NameChange>()
    const isFlushed = (slot: { readonly dir: DirNode }): boolean => dirs.has(slot.dir)
    // Go backwards: a flushed change also flushes the earlier changes in the directories that it touches.
    for (const change of this.#pendingNameChanges.toReversed()) {
      if (!change.puts.some(isFlushed) && !change.removes.some(isFlushed)) continue
      flushed.add(change)
      for (const slot of [...change.puts, ...change.removes]) dirs.add(slot.dir)
    }
    if (flushed.size === 0) return
    for (const change of [...flushed].reverse()) this.#applyNames(change)
    this.#pendingNameChanges = this.#pendingNameChanges.filter((change) => !flushed.has(change))
  }

  unsyncedBytes(file: FileNode): number {
    let bytes = 0
    for (const change of this.#state(file).pending) {
      if (change.kind === 'write') bytes += change.bytes.length
    }
    return bytes
  }

  durableContent(file: FileNode): FileContent {
    return this.#state(file).durable
  }

  /** Overwrites the durable content, to simulate corruption. */
  replace(file: FileNode, content: FileContent): void {
    this.#version++
    this.#files.set(file, { durable: content.copy(), pending: [] })
  }

  /** Changes the live tree below `root` to the state after a power loss. */
  cut(root: DirNode, plan: PowerCutPlan): void {
    this.#version++
    for (const change of plan.chooseNames(this.#pendingNameChanges)) this.#applyNames(change)
    this.#pendingNameChanges = []
    this.#rebuild(root, '', plan)
  }

  /** An independent copy with the same state. Its tree is built below `intoRoot`. */
  copy(root: DirNode, intoRoot: DirNode): Durability {
    const copy = new Durability()
    const clones = new Map<TreeNode, TreeNode>()
    copy.#sequence = this.#sequence
    const cloneNode = <T extends TreeNode>(node: T): T => {
      const known = clones.get(node)
      if (known !== undefined) return known as T
      if (node instanceof FileNode) return this.#copyFile(node, copy, clones) as T
      const dir = node === root ? intoRoot : new DirNode()
      clones.set(node, dir)
      for (const [name, entry] of node.entries) dir.entries.set(name, cloneNode(entry))
      const durable = this.#dirs.get(node)
      if (durable !== undefined) {
        copy.#dirs.set(dir, new Map([...durable].map(([name, entry]) => [name, cloneNode(entry)])))
      }
      return dir as T
    }
    cloneNode(root)
    copy.#pendingNameChanges = this.#pendingNameChanges.map((change) => ({
      puts: change.puts.map((slot) => ({ dir: cloneNode(slot.dir), name: slot.name, node: cloneNode(slot.node) })),
      removes: change.removes.map((slot) => ({
        dir: cloneNode(slot.dir),
        name: slot.name,
        node: cloneNode(slot.node),
      })),
    }))
    return copy
  }

  #copyFile(node: FileNode, into: Durability, clones: Map<TreeNode, TreeNode>): FileNode {
    const file = new FileNode(node.modifiedMs)
    file.content = node.content.copy()
    clones.set(node, file)
    const state = this.#state(node)
    into.#files.set(file, { durable: state.durable.copy(), pending: [...state.pending] })
    return file
  }

  #state(file: FileNode): FileState {
    let state = this.#files.get(file)
    if (state === undefined) {
      state = { durable: new FileContent(), pending: [] }
      this.#files.set(file, state)
    }
    return state
  }

  #durableNames(dir: DirNode): Map<string, TreeNode> {
    let names = this.#dirs.get(dir)
    if (names === undefined) {
      names = new Map()
      this.#dirs.set(dir, names)
    }
    return names
  }

  #applyNames(change: NameChange): void {
    for (const { dir, name, node } of change.removes) {
      const names = this.#durableNames(dir)
      if (names.get(name) === node) names.delete(name)
    }
    for (const { dir, name, node } of change.puts) this.#durableNames(dir).set(name, node)
  }

  #rebuild(dir: DirNode, prefix: string, plan: PowerCutPlan): void {
    dir.entries = new Map(this.#durableNames(dir))
    for (const [name, node] of dir.entries) {
      const path = `${prefix}/${name}`
      if (node instanceof DirNode) {
        this.#rebuild(node, path, plan)
        continue
      }
      const state = this.#state(node)
      for (const change of plan.chooseWrites(path, state.pending, state.durable.size)) {
        applyChange(state.durable, change)
      }
      state.pending = []
      node.content = state.durable.copy()
    }
  }
}

interface FileState {
  durable: FileContent
  pending: PendingChange[]
}

export type PendingChange =
  | { readonly kind: 'write'; readonly sequence: number; readonly position: number; readonly bytes: Buffer }
  | { readonly kind: 'truncate'; readonly sequence: number; readonly size: number }

/** Decides which unflushed changes survive a power loss. */
export interface PowerCutPlan {
  chooseNames(changes: readonly NameChange[]): NameChange[]
  /** Returns the changes that reached the disk, in the order in which they did. */
  chooseWrites(path: string, changes: readonly PendingChange[], durableSize: number): PendingChange[]
}

export interface PowerCutOptions {
  /**
   * Unflushed writes: `none` and `all` of them; `prefix`: those before a random point, the last one torn; `any`: a
   * random subset in a random order, torn, or as zeros that only extend the file. A function is asked for each write
   * and returns how many of its bytes are kept, from its start.
   */
  readonly writes?: 'none' | 'all' | 'prefix' | 'any' | ((write: UnsyncedWrite) => number)
  /** Unflushed directory changes: creates, renames and removals. `any` preserves their order for each file. */
  readonly names?: 'none' | 'all' | 'prefix' | 'any'
  /** A write is torn at multiples of this position in the file: 512, 4096, or 1 for any byte. */
  readonly tearBytes?: number
}

export interface UnsyncedWrite {
  readonly path: string
  readonly position: number
  readonly length: number
  /** The zero-based index among this file's unflushed writes. */
  readonly index: number
}

export function planPowerCut(options: PowerCutOptions, random: SimRandom): PowerCutPlan {
  return {
    chooseNames: (changes) => chooseNames(options.names ?? 'any', changes, random),
    chooseWrites: (path, changes, durableSize) => {
      const mode = options.writes ?? 'any'
      if (typeof mode === 'function') return chooseByFunction(mode, path, changes)
      if (mode === 'none') return []
      if (mode === 'all') return [...changes]
      const sectorBytes = options.tearBytes ?? 512
      return mode === 'prefix'
        ? choosePrefix(changes, sectorBytes, random)
        : chooseAny(changes, durableSize, sectorBytes, random)
    },
  }
}

function chooseNames(mode: string, changes: readonly NameChange[], random: SimRandom): NameChange[] {
  if (mode === 'none') return []
  if (mode === 'all') return [...changes]
  if (mode === 'prefix') return changes.slice(0, random.below(changes.length + 1))
  const lost = new Set<TreeNode>()
  return changes.filter((change) => {
    const nodes = [...change.puts, ...change.removes].map((slot) => slot.node)
    if (!nodes.some((node) => lost.has(node)) && random.chance(0.5)) return true
    for (const node of nodes) lost.add(node)
    return false
  })
}

function chooseByFunction(
  keep: (write: UnsyncedWrite) => number,
  path: string,
  changes: readonly PendingChange[],
): PendingChange[] {
  const kept: PendingChange[] = []
  let index = 0
  for (const change of changes) {
    if (change.kind === 'truncate') {
      kept.push(change)
      continue
    }
    const length = keep({ path, position: change.position, length: change.bytes.length, index: index++ })
    if (length > 0) kept.push({ ...change, bytes: change.bytes.subarray(0, length) })
  }
  return kept
}

function choosePrefix(changes: readonly PendingChange[], sectorBytes: number, random: SimRandom): PendingChange[] {
  const kept = changes.slice(0, random.below(changes.length + 1))
  const torn = changes[kept.length]
  if (torn?.kind === 'write') {
    kept.push({ ...torn, bytes: torn.bytes.subarray(0, tornLength(torn, sectorBytes, random)) })
  }
  return kept
}

function chooseAny(
  changes: readonly PendingChange[],
  durableSize: number,
  sectorBytes: number,
  random: SimRandom,
): PendingChange[] {
  const kept: PendingChange[] = []
  let run: PendingChange[] = []
  const endRun = (): void => {
    shuffle(run, random)
    pushAll(kept, run)
    run = []
  }
  for (const change of changes) {
    if (change.kind === 'truncate') {
      endRun()
      if (random.chance(0.5)) kept.push(change)
      continue
    }
    const outcome = random.below(20)
    if (outcome < 8) {
      run.push(change)
    } else if (outcome < 11) {
      run.push({ ...change, bytes: change.bytes.subarray(0, tornLength(change, sectorBytes, random)) })
    } else if (outcome < 13) {
      pushAll(run, chooseSectors(change, sectorBytes, random))
    } else if (outcome < 15 && change.position >= durableSize) {
      run.push({ ...change, bytes: Buffer.alloc(change.bytes.length) })
    }
  }
  endRun()
  return kept
}

type PendingWrite = Extract<PendingChange, { kind: 'write' }>

/** A partial length that ends on a sector boundary. */
function tornLength(write: PendingWrite, sectorBytes: number, random: SimRandom): number {
  const cut = write.position + random.below(write.bytes.length + 1)
  return Math.max(0, cut - (cut % sectorBytes) - write.position)
}

/** Each sector that the write touches is kept or lost by itself. */
function chooseSectors(write: PendingWrite, sectorBytes: number, random: SimRandom): PendingWrite[] {
  const kept: PendingWrite[] = []
  const size = Math.max(sectorBytes, 16)
  const end = write.position + write.bytes.length
  for (let from = write.position; from < end;) {
    const to = Math.min(end, from - (from % size) + size)
    if (random.chance(0.5)) {
      kept.push({ ...write, position: from, bytes: write.bytes.subarray(from - write.position, to - write.position) })
    }
    from = to
  }
  return kept
}

function applyChange(content: FileContent, change: PendingChange): void {
  if (change.kind === 'write') content.write(change.bytes, change.position)
  else content.truncate(change.size)
}
