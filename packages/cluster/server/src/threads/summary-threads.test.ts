import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { silentLogger } from '@ottla/base'
import { BatchBuilder, CompressionCodec, ErrorCode, type SummaryRules } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { SummaryThreads } from './summary-threads.ts'

const RULES: SummaryRules = {
  partitionLabel: 'orders-0',
  fromClient: true,
  needsKeys: false,
  createTime: true,
  nowMs: 1000,
  timestampBeforeMaxMs: 100,
  timestampAfterMaxMs: 100,
  maxRecordBytes: 2 ** 31,
  compression: null,
}

/**
 * A batch with one record that does not compress. It does not begin at the start of its memory, like a batch in a
 * request.
 */
function batchOf(codec: CompressionCodec, timestamp: number, bytes: number): Buffer {
  const builder = new BatchBuilder({ codec })
  builder.append(timestamp, null, createHash('shake256', { outputLength: bytes }).digest())
  return Buffer.concat([Buffer.alloc(3), builder.build()]).subarray(3)
}

it('reads batches of all codecs in another thread, also in memory that an earlier batch has used', async () => {
  const threads = new SummaryThreads(silentLogger, 1)
  const { GZIP, SNAPPY, LZ4, ZSTD } = CompressionCodec
  for (const codec of [GZIP, SNAPPY, LZ4, ZSTD]) {
    const batch = batchOf(codec, 1000 + codec, 60_000 - 1000 * codec)
    expect(await threads.summarize(batch, RULES)).toMatchObject({ fault: null, maxTimestamp: 1000 + codec })
    expect(await threads.summarize(batch, { ...RULES, needsKeys: true })).toMatchObject({
      fault: { errorCode: ErrorCode.INVALID_RECORD, recordErrors: [{ batchIndex: 0 }] },
    })
    expect(await threads.summarize(batch.fill(0xff, 61, 100), RULES)).toMatchObject({
      fault: { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR },
    })
  }
})

it('keeps the process alive until the batches are read, and no longer', () => {
  const program = `import(${JSON.stringify(new URL('./summary-threads.ts', import.meta.url))}).then(async ({ SummaryThreads }) => {
    const threads = new SummaryThreads(console, 1)
    for (const _ of [1, 2]) console.log(Object.keys(await threads.summarize(Buffer.alloc(20_000, 1), {})).join())
  })`
  const { status, stdout } = spawnSync(process.execPath, ['-e', program], { encoding: 'utf8', timeout: 60_000 })
  expect({ status, stdout }).toEqual({ status: 0, stdout: 'fault\nfault\n' })
})
