import { expect, it } from 'vitest'
import { decodeSnapshot, encodeSnapshot } from './snapshot-file.ts'

const [header, footer] = encodeSnapshot({ epoch: 1, lastContainedLogTimeMs: 0, quorum: null, records: [] }, () => 0)

it.each([
  ['the header is missing', [footer!]],
  ['without a footer', [header!]],
  ['unexpected data after the footer', [header!, footer!, footer!]],
])('rejects a snapshot with intact batches: %s', (problem, batches) => {
  expect(() => decodeSnapshot(Buffer.concat(batches), 'file')).toThrow(problem)
})
