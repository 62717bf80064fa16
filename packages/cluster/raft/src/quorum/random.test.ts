import { expect, test } from 'vitest'
import { runRandomly } from './random.test-support.ts'

const STEPS = 3000

test.for(Array.from({ length: 10 }, (_, at) => at + 1))('seed %i', (seed) => {
  const { committed } = runRandomly(seed, STEPS)
  expect(committed).toBeGreaterThan(20)
})
