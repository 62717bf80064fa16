import type { Console } from '@ottla/console'
import { expect, it } from 'vitest'
import { ConsolePool } from './console-pool.ts'

it('gives each user their own console, and rejects new users while it is full', async () => {
  const pool = new ConsolePool<number>(async () => ({ movesEnded: async () => {}, close: async () => {} }) as Console)
  const consoles = await Promise.all(Array.from({ length: 100 }, (_, user) => pool.of(user)))
  expect(new Set(consoles).size).toBe(100)
  await expect(pool.of(100)).rejects.toMatchObject({ status: 503 })
  expect(await pool.of(0)).toBe(consoles[0])
  await pool.leave(0)
  expect(consoles).not.toContain(await pool.of(100))
})
