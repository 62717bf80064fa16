import { appendFile, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { startConnect, WAIT } from './connect.test-support.ts'

it('copies lines from one file to another through a topic, across a restart', async () => {
  const { ask, dir, restart } = await startConnect()
  const [from, to] = [join(dir, 'from.txt'), join(dir, 'to.txt')]
  await writeFile(from, 'one\ntwo\n')
  const source = { 'connector.class': 'FileStreamSource', file: from, topic: 'lines' }
  expect(await ask('POST', '/connectors', { name: 'in', config: source })).toEqual([
    201,
    { name: 'in', config: { ...source, name: 'in' }, tasks: [], type: 'source' },
  ])
  const sink = { 'connector.class': 'FileStreamSink', file: to, topics: 'lines' }
  expect((await ask('PUT', '/connectors/out/config', sink))[0]).toBe(201)
  await vi.waitFor(async () => expect(await readFile(to, 'utf8')).toBe('one\ntwo\n'), WAIT)
  const running = { state: 'RUNNING', worker_id: 'here:8083', version: '1.0.0' }
  expect(await ask('GET', '/connectors/in/status')).toEqual([
    200,
    {
      name: 'in',
      connector: running,
      tasks: [{ id: 0, ...running }],
      type: 'source',
    },
  ])
  await restart()
  await appendFile(from, 'three\n')
  await vi.waitFor(async () => expect(await readFile(to, 'utf8')).toBe('one\ntwo\nthree\n'), WAIT)
  await vi.waitFor(async () => {
    const offsets = [{ partition: { filename: from }, offset: { position: 14 } }]
    expect(await ask('GET', '/connectors/in/offsets')).toMatchObject([200, { offsets }])
  }, WAIT)
  await writeFile(from, 'a new and longer first line\n')
  await vi.waitFor(
    async () => expect(await readFile(to, 'utf8')).toMatch(/three\na new and longer first line\n$/),
    WAIT,
  )
})

it.runIf(process.platform === 'linux')('fails only the task if the disk of a file is full', async () => {
  const { ask, kafka } = await startConnect()
  await kafka.producer().send('lines', { value: 'x' })
  const converter = { 'value.converter': 'org.apache.kafka.connect.storage.StringConverter' }
  const sink = { 'connector.class': 'FileStreamSink', file: '/dev/full', topics: 'lines', ...converter }
  await ask('PUT', '/connectors/out/config', sink)
  const failed = { tasks: [{ state: 'FAILED', trace: expect.stringContaining('ENOSPC') as string }] }
  await vi.waitFor(async () => expect(await ask('GET', '/connectors/out/status')).toMatchObject([200, failed]), WAIT)
})
