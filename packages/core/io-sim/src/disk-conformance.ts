import { assert, type Disk, DiskError, readWhole, replaceWhole } from '@ottla/base'

/**
 * Test cases that every Disk must pass: `for (const { name, run } of DISK_CONFORMANCE) it(name, () => run(disk,
 * dir))`. Give each case an empty directory `dir`. Crashes are not covered, because a real disk cannot crash on demand.
 */
export interface DiskConformanceCase {
  readonly name: string
  readonly run: (disk: Disk, dir: string) => Promise<void>
}

export const DISK_CONFORMANCE: readonly DiskConformanceCase[] = [
  {
    name: 'opening a missing file fails with read and write, and creates it with create and replace',
    run: checkOpenModes,
  },
  { name: 'chunks are written one after another, and read back across the end', run: checkWriteAndRead },
  { name: 'many chunks in one write arrive whole and in order', run: checkManyChunks },
  { name: 'a write beyond the end leaves zeros between', run: checkHole },
  { name: 'truncate cuts or extends with zeros, and removed bytes do not come back', run: checkTruncate },
  { name: 'a file opened for reading cannot be written', run: checkReadOnly },
  { name: 'a closed file refuses every operation, and may be closed again', run: checkClosedFile },
  { name: 'list is sorted by code units and marks directories', run: checkList },
  { name: 'stat returns size and kind, or null if nothing has that name', run: checkStat },
  { name: 'makeDir creates missing parents and accepts existing directories', run: checkMakeDir },
  { name: 'rename replaces a file, and an open file keeps its content', run: checkRenameFile },
  {
    name: 'rename moves a directory with its content, and does not replace a directory that is not empty',
    run: checkRenameDir,
  },
  { name: 'remove accepts a missing file and refuses a directory', run: checkRemove },
  { name: 'an open file can be used after it was removed', run: checkUnlinkedFile },
  { name: 'removeDir removes a directory with its content, and accepts a missing one', run: checkRemoveDir },
  { name: 'sync of files and directories succeeds', run: checkSync },
  { name: 'replaceWhole and readWhole work', run: checkWholeFile },
  { name: 'a lock is exclusive until it is released', run: checkLock },
  { name: 'space returns the size and the free bytes', run: checkSpace },
  { name: 'names may contain characters outside ASCII', run: checkUnicode },
  { name: 'errors contain the operation, the path and the code', run: checkErrors },
]

async function checkOpenModes(disk: Disk, dir: string): Promise<void> {
  const path = `${dir}/file`
  await assertRejects(disk.open(path, 'read'), 'ENOENT')
  await assertRejects(disk.open(path, 'write'), 'ENOENT')
  await assertRejects(disk.open(`${dir}/missing/file`, 'create'), 'ENOENT')
  const created = await disk.open(path, 'create')
  assertEqual(created.openedSize, 0)
  assertEqual(created.path, path)
  await created.write([bytes('abc')], 0)
  await created.close()
  const kept = await disk.open(path, 'create')
  assertEqual(kept.openedSize, 3)
  await kept.close()
  const written = await disk.open(path, 'write')
  assertEqual(written.openedSize, 3)
  await written.write([bytes('X')], 1)
  await written.close()
  assertEqual(await readText(disk, path), 'aXc')
  const emptied = await disk.open(path, 'replace')
  assertEqual(emptied.openedSize, 0)
  await emptied.close()
  assertEqual(await readText(disk, path), '')
}

async function checkWriteAndRead(disk: Disk, dir: string): Promise<void> {
  const file = await disk.open(`${dir}/file`, 'create')
  await file.write([bytes('he'), bytes(''), bytes('llo')], 0)
  await file.write([bytes(' world')], 5)
  await file.write([], 3)
  const target = Buffer.alloc(8, '.')
  assertEqual(await file.read(target, 6), 5)
  assertEqual(target.toString(), 'world...')
  assertEqual(await file.read(target, 11), 0)
  assertEqual(await file.read(target, 1000), 0)
  assertEqual(await file.read(Buffer.alloc(0), 0), 0)
  await file.close()
}

async function checkManyChunks(disk: Disk, dir: string): Promise<void> {
  const file = await disk.open(`${dir}/file`, 'create')
  // More chunks than one system call takes (1,024), and more bytes than one chunk of a file in memory.
  const chunks = Array.from({ length: 3000 }, (_, i) => Buffer.alloc(1 + (i % 257), i % 251))
  await file.write(chunks, 7)
  const expected = Buffer.concat(chunks)
  const target = Buffer.alloc(expected.length)
  assertEqual(await file.read(target, 7), expected.length)
  assert(target.equals(expected), 'the bytes are those that were written')
  await file.close()
}

async function checkHole(disk: Disk, dir: string): Promise<void> {
  const file = await disk.open(`${dir}/file`, 'create')
  await file.write([bytes('a')], 0)
  await file.write([bytes('b')], 600_000)
  const target = Buffer.alloc(600_010, 1)
  assertEqual(await file.read(target, 0), 600_001)
  assert(
    target.subarray(1, 600_000).every((byte) => byte === 0),
    'the hole reads as zeros',
  )
  assertEqual(target[600_000], 'b'.charCodeAt(0))
  await file.close()
}

async function checkTruncate(disk: Disk, dir: string): Promise<void> {
  const path = `${dir}/file`
  const file = await disk.open(path, 'create')
  await file.write([bytes('abcdef')], 0)
  await file.truncate(2)
  assertEqual(await readText(disk, path), 'ab')
  await file.truncate(4)
  assertEqual(await readText(disk, path), 'ab\0\0')
  await file.truncate(0)
  await file.write([bytes('z')], 3)
  assertEqual(await readText(disk, path), '\0\0\0z')
  await file.close()
}

async function checkReadOnly(disk: Disk, dir: string): Promise<void> {
  const path = `${dir}/file`
  await (await disk.open(path, 'create')).close()
  const file = await disk.open(path, 'read')
  await assertRejects(file.write([bytes('x')], 0), 'EBADF')
  assertEqual((await disk.stat(path))?.size, 0)
  await file.close()
}

async function checkClosedFile(disk: Disk, dir: string): Promise<void> {
  const file = await disk.open(`${dir}/file`, 'create')
  await file.close()
  await file.close()
  await assertRejects(file.write([bytes('x')], 0), 'EBADF')
  await assertRejects(file.read(Buffer.alloc(1), 0), 'EBADF')
  await assertRejects(file.truncate(0), 'EBADF')
  await assertRejects(file.sync(), 'EBADF')
}

async function checkList(disk: Disk, dir: string): Promise<void> {
  assertEqual((await disk.list(dir)).length, 0)
  for (const name of ['b', 'C', 'a-10', 'a-2', '.hidden']) await (await disk.open(`${dir}/${name}`, 'create')).close()
  await disk.makeDir(`${dir}/_dir`)
  const entries = await disk.list(dir)
  assertEqual(entries.map((entry) => entry.name).join(' '), '.hidden C _dir a-10 a-2 b')
  assertEqual(entries.filter((entry) => entry.isDirectory).length, 1)
  await assertRejects(disk.list(`${dir}/missing`), 'ENOENT')
  await assertRejects(disk.list(`${dir}/b`), 'ENOTDIR')
}

async function checkStat(disk: Disk, dir: string): Promise<void> {
  assertEqual(await disk.stat(`${dir}/missing`), null)
  assertEqual(await disk.stat(`${dir}/missing/deeper`), null)
  assertEqual((await disk.stat(dir))?.isDirectory, true)
  const file = await disk.open(`${dir}/file`, 'create')
  await file.write([bytes('12345')], 0)
  const found = await disk.stat(`${dir}/file`)
  assertEqual(found?.size, 5)
  assertEqual(found?.isDirectory, false)
  assert(typeof found?.modifiedMs === 'number' && found.modifiedMs > 0, 'a file has a time')
  await file.close()
}

async function checkMakeDir(disk: Disk, dir: string): Promise<void> {
  await disk.makeDir(`${dir}/a/b/c`)
  await disk.makeDir(`${dir}/a/b/c`)
  assertEqual((await disk.stat(`${dir}/a/b/c`))?.isDirectory, true)
  await (await disk.open(`${dir}/file`, 'create')).close()
  await assertRejects(disk.makeDir(`${dir}/file`), 'EEXIST')
}

async function checkRenameFile(disk: Disk, dir: string): Promise<void> {
  await writeText(disk, `${dir}/old`, 'old')
  await writeText(disk, `${dir}/new`, 'new')
  const open = await disk.open(`${dir}/new`, 'write')
  await disk.rename(`${dir}/new`, `${dir}/old`)
  assertEqual(await readText(disk, `${dir}/old`), 'new')
  assertEqual(await disk.stat(`${dir}/new`), null)
  await open.write([bytes('NEW')], 0)
  assertEqual(await readText(disk, `${dir}/old`), 'NEW')
  await open.close()
  await assertRejects(disk.rename(`${dir}/missing`, `${dir}/x`), 'ENOENT')
  await assertRejects(disk.rename(`${dir}/old`, `${dir}/missing/x`), 'ENOENT')
}

async function checkRenameDir(disk: Disk, dir: string): Promise<void> {
  await disk.makeDir(`${dir}/t-0`)
  await writeText(disk, `${dir}/t-0/log`, 'records')
  const isWindows = /^[A-Za-z]:/.test(dir)
  // Windows cannot rename a directory that contains an open file.
  const open = isWindows ? null : await disk.open(`${dir}/t-0/log`, 'write')
  await disk.rename(`${dir}/t-0`, `${dir}/t-0-delete`)
  assertEqual(await readText(disk, `${dir}/t-0-delete/log`), 'records')
  if (open !== null) {
    await open.write([bytes('R')], 0)
    await open.close()
    assertEqual(await readText(disk, `${dir}/t-0-delete/log`), 'Records')
  }
  await disk.makeDir(`${dir}/t-1`)
  await assertRejects(disk.rename(`${dir}/t-1`, `${dir}/t-0-delete`), isWindows ? 'EPERM' : 'ENOTEMPTY')
}

async function checkRemove(disk: Disk, dir: string): Promise<void> {
  await disk.remove(`${dir}/missing`)
  await writeText(disk, `${dir}/file`, 'x')
  await disk.remove(`${dir}/file`)
  assertEqual(await disk.stat(`${dir}/file`), null)
  await disk.makeDir(`${dir}/sub`)
  await assertRejects(disk.remove(`${dir}/sub`))
}

async function checkUnlinkedFile(disk: Disk, dir: string): Promise<void> {
  const file = await disk.open(`${dir}/file`, 'create')
  await file.write([bytes('kept')], 0)
  await disk.remove(`${dir}/file`)
  const target = Buffer.alloc(4)
  assertEqual(await file.read(target, 0), 4)
  assertEqual(target.toString(), 'kept')
  await file.close()
}

async function checkRemoveDir(disk: Disk, dir: string): Promise<void> {
  await disk.removeDir(`${dir}/missing`)
  await disk.makeDir(`${dir}/a/b`)
  await writeText(disk, `${dir}/a/b/file`, 'x')
  await disk.removeDir(`${dir}/a`)
  assertEqual(await disk.stat(`${dir}/a`), null)
}

async function checkSync(disk: Disk, dir: string): Promise<void> {
  const file = await disk.open(`${dir}/file`, 'create')
  await file.write([bytes('x')], 0)
  await file.sync()
  await file.close()
  await disk.syncDir(dir)
  await assertRejects(disk.syncDir(`${dir}/missing`), 'ENOENT')
}

async function checkWholeFile(disk: Disk, dir: string): Promise<void> {
  const path = `${dir}/meta.properties`
  assertEqual(await readWhole(disk, path), null)
  await replaceWhole(disk, path, bytes('version=1\n'))
  await replaceWhole(disk, path, bytes('v=2\n'))
  assertEqual(await readText(disk, path), 'v=2\n')
  assertEqual((await disk.list(dir)).length, 1)
}

async function checkLock(disk: Disk, dir: string): Promise<void> {
  const path = `${dir}/.lock`
  const held = await disk.lock(path)
  await assertRejects(disk.lock(path), 'ELOCKED')
  await held.release()
  const again = await disk.lock(path)
  await again.release()
}

async function checkSpace(disk: Disk, dir: string): Promise<void> {
  const { totalBytes, freeBytes } = await disk.space(dir)
  assert(totalBytes > 0 && freeBytes >= 0 && freeBytes <= totalBytes, 'a file system has room')
}

async function checkUnicode(disk: Disk, dir: string): Promise<void> {
  await writeText(disk, `${dir}/größe-北`, 'x')
  assertEqual((await disk.list(dir)).map((entry) => entry.name).join(), 'größe-北')
}

async function checkErrors(disk: Disk, dir: string): Promise<void> {
  const error = await assertRejects(disk.open(`${dir}/missing`, 'read'), 'ENOENT')
  assertEqual(error.operation, 'open')
  assertEqual(error.path, `${dir}/missing`)
}

async function writeText(disk: Disk, path: string, content: string): Promise<void> {
  const file = await disk.open(path, 'replace')
  await file.write([bytes(content)], 0)
  await file.close()
}

async function readText(disk: Disk, path: string): Promise<string | null> {
  return (await readWhole(disk, path))?.toString() ?? null
}

function bytes(content: string): Buffer {
  return Buffer.from(content)
}

function assertEqual(actual: unknown, expected: unknown): void {
  if (actual !== expected) throw new Error(`expected ${String(expected)}, found ${String(actual)}`)
}

async function assertRejects(work: Promise<unknown>, code?: string): Promise<DiskError> {
  let error: unknown = null
  try {
    await work
  } catch (thrown) {
    error = thrown
  }
  if (!(error instanceof DiskError)) throw new Error(`expected a DiskError, found ${String(error)}`)
  if (code !== undefined) assertEqual(error.code, code)
  return error
}
