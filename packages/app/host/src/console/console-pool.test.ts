import type { Console } from '@ottla/console'
import { expect, it } from 'vitest'
import { ConsolePool } from './console-pool.ts'

const open = async () => ({ movesEnded: async () => {}, close: async () => {} }) as Console

it('gives each user their own console, and rejects new users while it is full', async () => {
  const pool = new ConsolePool<number>(open, String)
  const consoles = await Promise.all(Array.from({ length: 100 }, (_, user) => pool.of(user)))
  expect(new Set(consoles).size).toBe(100)
  await expect(pool.of(100)).rejects.toMatchObject({ status: 503 })
  expect(await pool.of(0)).toBe(consoles[0])
  await pool.leave(0)
  expect(consoles).not.toContain(await pool.of(100))
})

it('does not let one account fill the pool with equivalent passwords', async () => {
  const pool = new ConsolePool<{ name: string; password: string }>(open, ({ name }) => name)
  const variants = Array.from({ length: 100 }, (_, n) => ({ name: 'mallory', password: `secret${'\0'.repeat(n)}` }))
  await Promise.allSettled(variants.map((user) => pool.of(user)))
  await expect(pool.of({ name: 'alice', password: 'secret' })).resolves.toBeDefined()
  await expect(pool.of(variants[4]!)).rejects.toMatchObject({ status: 429 })
  await pool.leave(variants[0]!)
  await expect(pool.of(variants[4]!)).resolves.toBeDefined()
})
