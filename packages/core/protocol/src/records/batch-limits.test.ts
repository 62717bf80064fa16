import { expect, it } from 'vitest'
import { BatchBuilder } from './batch-builder.ts'
import { READ_LIMITS } from './batch-limits.ts'
import { readRecords } from './read-records.ts'

it.each([0, 2])('counts records and headers together (%i headers in a record)', (count) => {
  const builder = new BatchBuilder()
  for (let n = 0; n < 5; n++) {
    builder.append(
      1,
      null,
      null,
      Array.from({ length: count }, () => ({ key: '', value: null })),
    )
  }
  const batch = builder.build()
  const objects = 5 * (1 + count)
  expect(readRecords(batch, 0, { ...READ_LIMITS, objects }).records).toHaveLength(5)
  expect(readRecords(batch, 0, { ...READ_LIMITS, objects: objects - 1 }).error).toBe(
    `The batch has more than ${objects - 1} records and headers`,
  )
})
