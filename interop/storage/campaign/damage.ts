// Damages the files of a stopped node. It knows no file format: it lists the directories and groups the entries by the
// pattern of their names, so a new kind of file is covered as soon as the broker writes it.
import { hash } from 'node:crypto'
import {
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { Seeded } from '../faults/schedule.ts'
import type { Overrides } from './cluster.ts'

const SECTOR = 512
/** Copies that the broker has abandoned. */
const ABANDONED = /-stray$|-delete$|\.deleted$|\.corrupt$|\.damaged$|^set-aside/
/** Files with records are chosen more often than the other kinds, which have a weight of 1. */
const WEIGHTS: readonly (readonly [kind: RegExp, weight: number])[] = [
  [/\.wal$/, 16],
  [/^TOPIC.*\.log$/, 8],
  [/^__cluster_metadata.*\.log$/, 4],
  [/\.log$/, 2],
  [/^__.*index$/, 0.3],
]

export interface Damage {
  /** The pattern of the path, such as `TOPIC-N/N.log`. */
  readonly kind: string
  readonly path: string
  readonly operation: 'zero' | 'flip' | 'truncate' | 'delete' | 'delete all'
  readonly details: string
}

interface Entry {
  readonly kind: string
  readonly path: string
  /** 0 for a directory. */
  readonly size: number
  readonly modifiedMs: number
}

function* entriesOf(dir: string, parentKind = ''): Generator<Entry> {
  for (const name of readdirSync(dir).sort()) {
    const path = join(dir, name)
    const stats = statSync(path, { throwIfNoEntry: false })
    if (stats === undefined || ABANDONED.test(name)) continue
    const kind =
      parentKind + name.replaceAll(/(?<=^ottla-topic-).+|[\da-f]{8,}|\d+/g, 'N').replace(/^[a-z]+-N/, 'TOPIC-N')
    if (stats.isDirectory()) {
      yield { kind: `${kind}/`, path, size: 0, modifiedMs: stats.mtimeMs }
      yield* entriesOf(path, `${kind}/`)
    } else {
      yield { kind, path, size: stats.size, modifiedMs: stats.mtimeMs }
    }
  }
}

/** Weighted rendezvous hashing: a seed keeps its choice even if timing adds or removes other kinds. */
function chooseKind(entries: readonly Entry[], salt: number): string {
  const score = (kind: string): number => {
    const uniform = hash('sha1', `${salt} ${kind}`, 'buffer').readUInt32BE() / 2 ** 32
    return -Math.log(uniform) / (WEIGHTS.find(([pattern]) => pattern.test(kind))?.[1] ?? 1)
  }
  return [...new Set(entries.map(({ kind }) => kind))].sort((a, b) => score(a) - score(b))[0]!
}

/** Chooses among the kinds that match `overrides.files`, or among all if none does. */
export function damageFiles(logDir: string, random: Seeded, overrides: Overrides): Damage {
  return damageOneOf([...entriesOf(logDir)], random, overrides)
}

/** Damages the directory of `partition`, or a file in it. */
export function damagePartition(logDirs: readonly string[], partition: string, random: Seeded): Damage {
  const entries = logDirs.flatMap((dir) => [...entriesOf(dir)])
  return damageOneOf(
    entries.filter(({ path }) => `${path}/`.includes(`/${partition}/`)),
    random,
    {},
  )
}

/** Deletes a partition directory, an active segment, the WAL or the metadata directory. null if there was none. */
export function deleteInUse(logDirs: readonly string[], random: Seeded): Damage | null {
  const pattern = random.pick([/^TOPIC-N\/$/, /^TOPIC-N\/N\.log$/, /\.wal$/, /^__cluster_metadata-N\/$/])
  const entries = logDirs.flatMap((dir) => [...entriesOf(dir)]).filter(({ kind }) => pattern.test(kind))
  if (entries.length === 0) return null
  const chosen = random.pick(entries)
  const { kind, path } = chosen.kind.endsWith('.log')
    ? entries.findLast((entry) => dirname(entry.path) === dirname(chosen.path))!
    : chosen
  // The node may create files in the directory meanwhile.
  rmSync(path, { recursive: true, force: true, maxRetries: 5 })
  return { kind, path, operation: 'delete', details: 'while running' }
}

function damageOneOf(entries: readonly Entry[], random: Seeded, { files = '', deletes }: Overrides): Damage {
  const preferred = entries.filter((entry) => new RegExp(files).test(entry.kind))
  const kind = chooseKind(preferred.length > 0 ? preferred : entries, random.float())
  const ofKind = entries.filter((entry) => entry.kind === kind)
  const candidates = ofKind.some(({ size }) => size > 0) ? ofKind.filter(({ size }) => size > 0) : ofKind
  const newest = candidates.toSorted((a, b) => b.modifiedMs - a.modifiedMs)[0]!
  const { path, size } = random.pick([newest, random.pick(candidates)])
  const picked = random.pick<Damage['operation']>(
    size === 0 ? ['delete', 'delete all'] : ['zero', 'zero', 'zero', 'flip', 'flip', 'truncate', 'truncate', 'delete'],
  )
  const operation = deletes === true ? 'delete' : picked
  if (operation === 'delete' || operation === 'delete all') {
    const paths = operation === 'delete' ? [path] : ofKind.map((entry) => entry.path)
    for (const target of paths) rmSync(target, { recursive: true })
    return { kind, path, operation, details: `${paths.length} of ${ofKind.length}` }
  }
  const bytes = readFileSync(path)
  // Trailing zeros are probably preallocated space.
  const used = bytes.findLastIndex((byte) => byte !== 0) + 1 || size
  const nearEnd = (distance: number): number => Math.max(0, used - random.between(1, distance))
  let start = random.pick([0, nearEnd(used), nearEnd(used), nearEnd(64), nearEnd(4096), nearEnd(16_384)])
  let end = used
  if (operation === 'truncate') {
    truncateSync(path, start)
  } else if (operation === 'flip') {
    end = start + 1
    bytes[start]! ^= 1 << random.between(0, 7)
    writeFileSync(path, bytes, { flag: 'r+' })
  } else {
    start -= start % SECTOR
    end = Math.min(used, start + random.pick([SECTOR, 4096, used, used]))
    writeFileSync(path, bytes.fill(0, start, end), { flag: 'r+' })
  }
  return { kind, path, operation, details: `bytes ${start} to ${end} of ${used}` }
}

/** Moves a partition out of the log directory and leaves a symbolic link. Returns the link, if it made one. */
export function linkPartition(logDir: string, random: Seeded): string | null {
  const partitions = [...entriesOf(logDir)].filter(
    ({ kind, path }) => kind === 'TOPIC-N/' && !lstatSync(path).isSymbolicLink(),
  )
  if (partitions.length === 0) return null
  const { path } = random.pick(partitions)
  const target = join(mkdtempSync(join(dirname(logDir), 'linked-')), basename(path))
  renameSync(path, target)
  symlinkSync(target, path)
  return path
}
