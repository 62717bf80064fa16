import fs from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DISK_CONFORMANCE } from '@ottla/io-sim/testing'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { NodeDisk } from './disk.ts'

const EXT4_MAGIC = 0xef53
const XFS_MAGIC = 0x58465342

describe('real disk', () => {
  let dir = ''
  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'ottla-disk-'))
  })
  afterEach(async () => {
    await rm(dir, { recursive: true })
  })
  for (const { name, run } of DISK_CONFORMANCE) {
    it(name, async () => {
      await expect(run(new NodeDisk(), dir)).resolves.toBeUndefined()
    })

    it(`${name}, during startup`, async () => {
      const disk = new NodeDisk()
      await expect(disk.whileStarting(() => run(disk, dir))).resolves.toBeUndefined()
    })
  }

  it('identifies the page cache of ext4 and XFS, and of no other file system', async () => {
    const disk = new NodeDisk()
    const isKnown = process.platform === 'linux' && [EXT4_MAGIC, XFS_MAGIC].includes(fs.statfsSync(dir).type)
    const id = await disk.pageCacheId(dir)
    expect(id !== null).toBe(isKnown)
    expect(await disk.pageCacheId(tmpdir())).toBe(id)
    expect([await disk.pageCacheId('/proc'), await disk.pageCacheId(join(dir, 'missing'))]).toEqual([null, null])
  })

  it('continues after a partial write', async () => {
    const writev = fs.writev
    const sizes: number[] = []
    const short = vi.spyOn(fs, 'writev').mockImplementation(((
      fd: number,
      chunks: Buffer[],
      at: number,
      done: never,
    ) => {
      sizes.push(chunks.length)
      writev(fd, [chunks[0]!.subarray(0, 2)], at, done)
    }) as never)
    try {
      const file = await new NodeDisk().open(join(dir, 'file'), 'create')
      await file.write([Buffer.from('abc'), Buffer.from('d'), Buffer.from('efg')], 0)
      await file.close()
    } finally {
      short.mockRestore()
    }
    expect(fs.readFileSync(join(dir, 'file'), 'utf8')).toBe('abcdefg')
    expect(sizes).toEqual([3, 3, 2])
  })

  it('says that a file system is read-only when a new directory needs a new parent there', async () => {
    const mkdir = fs.mkdir
    const readOnly = vi.spyOn(fs, 'mkdir').mockImplementation(((
      path: string,
      mode: number,
      done: fs.NoParamCallback,
    ) => {
      if (path === join(dir, 'new')) done(Object.assign(new Error('read-only'), { code: 'EROFS' }))
      else mkdir(path, mode, done)
    }) as never)
    try {
      await expect(new NodeDisk().makeDir(join(dir, 'new', 'kafka'))).rejects.toMatchObject({
        code: 'EROFS',
        path: join(dir, 'new'),
      })
    } finally {
      readOnly.mockRestore()
    }
  })

  it('close waits for running calls', async () => {
    const file = await new NodeDisk().open(join(dir, 'file'), 'create')
    const write = file.write([Buffer.alloc(1_000_000, 1)], 0)
    const close = file.close()
    await expect(Promise.all([write, close])).resolves.toBeDefined()
    expect((await new NodeDisk().stat(join(dir, 'file')))?.size).toBe(1_000_000)
  })
})
