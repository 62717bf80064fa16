import { expect, it } from 'vitest'
import { PARTITION_TIME_HEADER, readTimeHeader, withTimeHeader } from './headers.ts'

it.each([5, undefined])('replaces a forged time header with %s, and keeps other headers', (time) => {
  const forged = { [PARTITION_TIME_HEADER]: Buffer.from('999'), trace: Buffer.from('id') }
  const headers = withTimeHeader(forged, PARTITION_TIME_HEADER, time)
  expect([readTimeHeader(headers, PARTITION_TIME_HEADER), headers['trace']]).toEqual([time, forged.trace])
})
