import { expect, it } from 'vitest'
import { Quota } from './quota.ts'

it('a user gets half of what is free, and a token its limit', () => {
  const quota = new Quota({ resource: 'seats', capacity: 16, perToken: 3 })
  const fill = (user: string, token?: string): number => {
    for (let count = 0; ; count++) {
      try {
        quota.acquire({ principal: user, tokenId: token })
      } catch {
        return count
      }
    }
  }
  expect([fill('a', 't'), fill('a'), fill('b'), fill('c'), fill('')]).toEqual([3, 5, 4, 2, 2])
  quota.release({ principal: 'a' }, 5)
  expect([fill('a', 't'), fill('a')]).toEqual([0, 1])
})
