import { describe, expect, it } from 'vitest'
import { createReadBufferPool, ReadLease } from './read-buffers.ts'

describe('read buffers', () => {
  it('are at most a quarter larger than the read', () => {
    const pool = createReadBufferPool()
    for (let length = 65_537; length < 1 << 24; length = Math.ceil(length * 1.07)) {
      const size = pool.take(length).bytes.length
      expect(size).toBeGreaterThanOrEqual(length)
      expect(size).toBeLessThanOrEqual(length * 1.25)
      expect(pool.take(size).bytes.length).toBe(size)
    }
  })

  it('are reused after reads of another size have filled the pool', () => {
    const pool = createReadBufferPool()
    for (const buffer of Array.from({ length: 200 }, () => pool.take(500_000))) buffer.release()
    const buffer = pool.take(1_050_000)
    buffer.release()
    expect(pool.take(1_060_000).bytes === buffer.bytes).toBe(true)
  })

  it('are reused only after the last reader has released them', () => {
    const pool = createReadBufferPool()
    const hold = new ReadLease(pool.take(1))
    hold.retain()
    hold.retain()
    hold.release()
    expect(pool.freeBytes).toBe(0)
    hold.release()
    expect(pool.freeBytes).toBeGreaterThan(0)
  })
})
