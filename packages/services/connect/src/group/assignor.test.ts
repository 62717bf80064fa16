import { expect, it } from 'vitest'
import { assignWork } from './assignor.ts'
import type { WorkUnit } from './messages.ts'

const connector = (name: string): WorkUnit => ({ connector: name, task: null })
const tasks = (name: string, count: number): WorkUnit[] =>
  Array.from({ length: count }, (_, task) => ({ connector: name, task }))

/** Applies rounds until nothing moves. Each part must run at most once after each round. */
function settle(
  all: readonly WorkUnit[],
  owned: Map<string, readonly WorkUnit[]>,
): { rounds: number; owned: typeof owned } {
  for (let rounds = 0; ; rounds++) {
    const changes = assignWork(all, owned)
    const next = new Map(
      [...owned].map(([worker, units]) => {
        const { assigned, revoked } = changes.get(worker)!
        return [worker, [...units.filter((unit) => !revoked.includes(unit)), ...assigned]]
      }),
    )
    const running = [...next.values()].flat().map((unit) => JSON.stringify(unit))
    expect(new Set(running).size).toBe(running.length)
    if ([...changes.values()].every(({ assigned, revoked }) => assigned.length + revoked.length === 0)) {
      return { rounds, owned: next }
    }
    owned = next
  }
}

const sizes = (owned: ReadonlyMap<string, readonly WorkUnit[]>): number[] =>
  Array.from(owned.values(), ({ length }) => length)

it('assigns all work, and balances tasks across workers', () => {
  const all = [connector('a'), connector('b'), ...tasks('a', 5), ...tasks('b', 3)]
  const { owned, rounds } = settle(
    all,
    new Map([
      ['one', []],
      ['two', []],
    ]),
  )
  expect([sizes(owned), rounds]).toEqual([[5, 5], 1])
})

it('moves work to a new worker in two rebalances, and leaves the rest in place', () => {
  const all = tasks('a', 6)
  const { owned, rounds } = settle(
    all,
    new Map([
      ['one', all.slice(0, 3)],
      ['two', all.slice(3)],
      ['new', []],
    ]),
  )
  expect([sizes(owned), rounds]).toEqual([[2, 2, 2], 2])
  expect(owned.get('one')).toEqual(all.slice(0, 2))
})

it('revokes deleted and duplicated work', () => {
  const [kept, deleted] = [tasks('kept', 1), tasks('deleted', 2)]
  const { owned } = settle(
    kept,
    new Map([
      ['one', [...kept, ...deleted]],
      ['two', [...kept]],
    ]),
  )
  expect([...owned.values()]).toEqual([kept, []])
})
