// Compares two tables of a directory with sorted maps, under limits that keep their rows in runs.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { StateDir, type StateTable } from './index.ts'
import type { MergeLimits } from './merge-policy.ts'
import { TableRuns } from './table-runs.ts'

type Rows = ReadonlyMap<string, string>
interface Saved {
  readonly offset: number
  readonly rows: Rows
}

const KEY_COUNT = 1500
const END = '\xff'.repeat(1901)
const SPECIAL_KEYS = ['', '\0', 'k', '\xff', '\xffcounter', ...[1, 2, 3].map((n) => `k0700${'-'.repeat(2000)}${n}`)]
const keyAt = (n: number): string => `k${String(n % KEY_COUNT).padStart(4, '0')}`
const sorted = (rows: Rows, from = '', to = END) =>
  [...rows].filter(([id]) => id >= from && id < to).sort(([a], [b]) => (a < b ? -1 : 1))
const entries = (rows: ReturnType<StateTable['range']>) => Array.from(rows, ({ id, value }) => [id, String(value)])

/** A table, and what it should hold in memory and on disk. */
class Subject {
  table!: StateTable
  /** Stands for another process, which opened the table earlier. */
  observer!: StateTable
  rows = new Map<string, string>()
  saved: Saved | null = null

  set(id: string, value: string | null): void {
    this.table.set(id, value === null ? null : Buffer.from(value), 0)
    if (value === null) this.rows.delete(id)
    else this.rows.set(id, value)
  }
}

class World {
  readonly subjects = [new Subject(), new Subject()] as const
  readonly #path = mkdtempSync(join(tmpdir(), 'ottla-state-'))
  readonly #limits: MergeLimits
  dir: StateDir
  clock = 0

  constructor(limits: MergeLimits) {
    this.#limits = limits
    this.dir = new StateDir(this.#path, limits)
  }

  async reopen(): Promise<void> {
    await this.dir.close()
    this.dir = new StateDir(this.#path, this.#limits)
    for (const [index, subject] of this.subjects.entries()) {
      subject.observer = this.dir.table(`rows/${index}`)
      subject.table = this.dir.table(`rows/${index}`)
      await this.dir.recover(subject.table)
      subject.rows = new Map(subject.saved?.rows)
      expect(subject.table.checkpoint?.offset).toBe(subject.saved?.offset)
      expect(entries(subject.table.range('', END))).toEqual(sorted(subject.rows))
    }
  }

  async write(subjects: readonly Subject[] = this.subjects): Promise<void> {
    const checkpoint = { topicId: 'a', offset: ++this.clock, savedAt: 0 }
    try {
      expect(await this.dir.write(subjects.map(({ table }) => ({ table, checkpoint })))).toEqual([])
    } catch (error) {
      // An interrupted write may have committed.
      if (this.dir.checkpointOf(subjects[0]!.table.name)?.offset === this.clock) this.saved(subjects)
      throw error
    }
    this.saved(subjects)
  }

  saved(subjects: readonly Subject[]): void {
    for (const subject of subjects) subject.saved = { offset: this.clock, rows: new Map(subject.rows) }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.dir.close()
    rmSync(this.#path, { recursive: true })
  }
}

type Step = (world: World, subject: Subject) => void | Promise<void>

function step<T>(name: string, weight: number, input: fc.Arbitrary<T>, run: (input: T) => Step) {
  const arbitrary = fc.tuple(input, fc.constantFrom(0, 1)).map(([value, index]) => ({
    run: (world: World) => run(value)(world, world.subjects[index]),
    toString: () => `${name}(${fc.stringify(value).slice(0, 80)}) on table ${index}`,
  }))
  return { weight, arbitrary }
}

const position = fc.noBias(fc.nat(KEY_COUNT - 1))
const key = fc.oneof({ weight: 4, arbitrary: position.map(keyAt) }, fc.constantFrom(...SPECIAL_KEYS))
const nothing = fc.constant(null)

const steps = fc.oneof(
  step('set', 6, fc.tuple(key, fc.constantFrom(null, 0, 10, 3000, 70_000)), ([id, size]) => (world, subject) => {
    subject.set(id, size === null ? null : String(world.clock % 10).repeat(size))
  }),
  step(
    'update and write',
    12,
    fc.tuple(fc.nat(40), fc.constantFrom(1, 37, 211), fc.integer({ min: 1, max: 90 })),
    ([first, stride, count]) =>
      (world, subject) => {
        for (let n = 0; n < count; n++) {
          subject.set(keyAt(first + n * stride), (n + world.clock) % 5 === 0 ? null : `${world.clock}`.padEnd(100))
        }
        return world.write()
      },
  ),
  step('range', 4, fc.tuple(key, key), ([from, to]) => (_, { table, rows }) => {
    expect(entries(table.range(from, to))).toEqual(sorted(rows, from, to))
  }),
  step('get all', 3, nothing, () => (_, { table, observer, rows, saved }) => {
    const keys = [...SPECIAL_KEYS, ...Array.from({ length: KEY_COUNT }, (_, n) => keyAt(n))]
    expect(keys.filter((id) => table.get(id)?.value.toString() !== rows.get(id))).toEqual([])
    // A table assumes that other processes add only keys that it has in its own write buffer.
    observer.written({ isCleared: false, floor: '', values: new Map() })
    expect(keys.filter((id) => observer.get(id)?.value.toString() !== saved?.rows.get(id))).toEqual([])
  }),
  step('delete before', 1, position.map(keyAt), (floor) => (_, { table, rows }) => {
    table.deleteBefore(floor)
    for (const [id] of sorted(rows, '', floor)) rows.delete(id)
  }),
  step('rebuild', 1, fc.tuple(fc.boolean(), fc.nat(KEY_COUNT)), ([isLoad, count]) => async (world, subject) => {
    await rebuild(world, subject, isLoad, count)
  }),
  step('reopen', 1, nothing, () => (world) => world.reopen()),
  step('crash in a write', 2, fc.tuple(fc.nat(5), fc.constantFrom(5, 120)), ([saves, count]) => async (world) => {
    const { save } = TableRuns.prototype as { save: TableRuns['save'] }
    let left = saves
    const crash = vi.spyOn(TableRuns.prototype, 'save').mockImplementation(function (this: TableRuns, manifest) {
      if (left-- === 0) throw new Error('crashed')
      save.call(this, manifest)
    })
    for (const subject of world.subjects) {
      for (let n = 0; n < count; n++) subject.set(keyAt(world.clock + n), `crash ${world.clock}`)
    }
    await world.write().catch((error: unknown) => expect(error).toEqual(new Error('crashed')))
    crash.mockRestore()
    await world.reopen()
  }),
)

async function rebuild(world: World, subject: Subject, isLoad: boolean, count: number): Promise<void> {
  const { table } = subject
  if (isLoad) world.dir.beginLoad(table)
  else table.clear()
  subject.rows.clear()
  for (let n = 0; n < count; n++) subject.set(keyAt(n), `${world.clock}`.padEnd(100, '.'))
  if (!isLoad) return
  const checkpoint = { topicId: 'a', offset: ++world.clock, savedAt: 0 }
  await world.dir.write([{ table, checkpoint }])
  await world.dir.endLoad({ table, checkpoint })
  world.saved([subject])
}

test.for([
  ['large', 0, 30],
  ['small', 1e9, 10],
] as const)('a %s directory matches its model', { timeout: 300_000 }, async ([, smallDirBytes, numRuns]) => {
  const property = fc.asyncProperty(fc.array(steps, { maxLength: 80, size: 'max' }), async (program) => {
    await using world = new World({ smallDirBytes, cheapMergeBytes: 0, transactionRows: 25 })
    await world.reopen()
    for (const subject of world.subjects) await rebuild(world, subject, true, KEY_COUNT)
    for (const { run } of program) await run(world)
    await world.write()
    await world.reopen()
  })
  await fc.assert(property, { numRuns })
})
