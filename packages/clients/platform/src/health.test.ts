import type { LogDirectory } from '@ottla/client'
import { expect, it } from 'vitest'
import { directoryProblems } from './health.ts'

// A broker keeps 1% or 8 MiB of a small disk in reserve, so it rejects a batch of 1 MB with more than that free.
it.for([
  [40e6, 1.4e6, true],
  [200e6, 3e6, true],
  [200e6, 9.4e6, true],
  [1e12, 99e6, true],
  [40e6, 5e6, false],
  [200e6, 10e6, false],
  [1e12, 101e6, false],
] as const)('a disk of %i bytes with %i free is full: %s', ([totalBytes, usableBytes, isFull]) => {
  const directory = { brokerId: 1, path: '/kafka', error: null, totalBytes, usableBytes } as LogDirectory
  expect(directoryProblems([directory]).map(({ problem }) => problem)).toEqual(isFull ? ['disk full'] : [])
})
