import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { startWorker } from '@ottla/host/test-support'
import { startKafka } from '@ottla/testing'
import { afterAll, expect, it } from 'vitest'
import { removeScratch, scratchDir } from '../child.test-support.ts'
import { output, run } from '../commands.test-support.ts'

const LONG_TIMEOUT = { timeout: 60_000 }
afterAll(removeScratch)

it('restores records, schemas and connectors, which resume at their offsets', async () => {
  const dir = scratchDir()
  const [url, file, schema] = [join(dir, 'backup'), join(dir, 'in.txt'), join(dir, 'order.avsc')]
  writeFileSync(file, 'a\nb\n')
  writeFileSync(schema, '{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}]}')
  {
    await using source = await startKafka({ registry: true, connect: true, topics: ['lines'] })
    const at = ['-b', source.bootstrapServers]
    await output('schema', 'register', 'orders-value', schema, '-r', source.registryUrl)
    const settings = [
      'connector.class=FileStreamSource',
      `file=${file}`,
      'topic=lines',
      'value.converter=org.apache.kafka.connect.storage.StringConverter',
    ]
    await output('connect', 'create', 'read', ...settings, '-u', source.connectUrl)
    await expect.poll(() => output('consume', 'lines', '-o', 'beginning', '-e', ...at), LONG_TIMEOUT).toBe('a\nb\n')
    await output('connect', 'stop', 'read', '-u', source.connectUrl)
    await expect
      .poll(() => output('consume', 'connect-offsets', '-o', 'beginning', '-e', ...at), LONG_TIMEOUT)
      .toContain('4')
    expect(await run('backup', 'create', url, ...at)).toMatchObject({
      code: 0,
      err: expect.stringMatching(/^Run 1 contains /) as unknown,
    })
    expect(await output('topic', 'describe', 'lines', ...at)).toMatch(/\nlast backup \S+ ago, to \S+backup\n/)
  }
  expect(JSON.parse(await output('backup', 'list', url, '-o', 'json'))).toMatchObject([{ run: 1, warnings: [] }])
  expect((await run('backup', 'verify', url)).err).toContain('The backup is intact: 1 run')

  await using target = await startKafka({ registry: true })
  const at = ['-b', target.bootstrapServers]
  expect(await run('backup', 'restore', url, ...at)).toMatchObject({
    code: 0,
    err: expect.stringMatching(/^Restored /) as unknown,
  })
  await expect.poll(() => output('schema', 'ls', '-r', target.registryUrl), LONG_TIMEOUT).toContain('orders-value')
  writeFileSync(file, `${readFileSync(file, 'utf8')}c\n`)
  const worker = await startWorker({ brokers: target.brokers, logger: 'error' }, {})
  try {
    await output('connect', 'resume', 'read', '-u', worker.url)
    await expect.poll(() => output('consume', 'lines', '-o', 'beginning', '-e', ...at), LONG_TIMEOUT).toBe('a\nb\nc\n')
  } finally {
    await worker.close()
  }

  const [attempt] = readdirSync(join(url, 'records'))
  rmSync(join(url, 'records', attempt!, 'lines'), { recursive: true })
  expect(await run('backup', 'verify', url)).toMatchObject({
    code: 1,
    err: expect.stringContaining('is missing') as unknown,
  })
})

it('reports a wrong URL before it needs a cluster', async () => {
  expect((await run('backup', 'create', 's3://key:secret@bucket/x', '-b', '127.0.0.1:1')).err).toContain(
    'Set AWS_ACCESS_KEY_ID',
  )
  expect((await run('backup', 'verify', scratchDir())).err).toContain('Check the bucket and the prefix')
})

it('restores into a cluster with an audit log, unless the backup has a topic of that name', async () => {
  const url = join(scratchDir(), 'backup')
  const audited = (name: string) => startKafka({ config: { 'ottla.audit.topic': name } })
  const events = (topic: string, brokers: string) => run('consume', topic, '-o', 'beginning', '-e', '-b', brokers)
  await using source = await audited('audit')
  await using target = await audited('audit-2')
  await output('topic', 'create', 'empty', '-b', source.bootstrapServers)
  await output('topic', 'create', 'other', '-b', target.bootstrapServers)
  await expect.poll(async () => (await events('audit', source.bootstrapServers)).out, LONG_TIMEOUT).not.toBe('')
  await expect.poll(async () => (await events('audit-2', target.bootstrapServers)).out, LONG_TIMEOUT).not.toBe('')
  expect((await run('backup', 'create', url, '-b', source.bootstrapServers)).code).toBe(0)
  await using same = await audited('audit')
  expect((await run('backup', 'restore', url, '-b', same.bootstrapServers)).err).toContain('ottla.audit.topic')
  expect((await run('backup', 'restore', url, '-b', target.bootstrapServers)).err).toMatch(/^Restored /)
  expect((await events('audit', target.bootstrapServers)).out).toContain('empty')
})

it('restores a sink as stopped, and it resumes on request', { tags: 'long' }, async () => {
  const [url, file] = [join(scratchDir(), 'backup'), join(scratchDir(), 'out.txt')]
  {
    await using source = await startKafka({ connect: true, topics: ['lines'] })
    const converter = 'value.converter=org.apache.kafka.connect.storage.StringConverter'
    await output(
      'connect',
      'create',
      'archive',
      'connector.class=FileStreamSink',
      `file=${file}`,
      'topics=lines',
      converter,
      '-u',
      source.connectUrl,
    )
    await output('backup', 'create', url, '-b', source.bootstrapServers)
  }
  await using target = await startKafka()
  const { err } = await run('backup', 'restore', url, '-b', target.bootstrapServers)
  expect(err).toMatch(/stopped: archive\..*ottla connect resume/s)
  await using kafka = new Kafka({ brokers: target.brokers })
  await kafka.producer().send('lines', { value: 'new' })
  const worker = await startWorker({ brokers: target.brokers, logger: 'error' }, {})
  try {
    const status = async (): Promise<unknown> => (await fetch(`${worker.url}/connectors/archive/status`)).json()
    await expect.poll(status, LONG_TIMEOUT).toMatchObject({ connector: { state: 'STOPPED' }, tasks: [] })
    expect(readFileSync(file, 'utf8')).toBe('')
    await output('connect', 'resume', 'archive', '-u', worker.url)
    await expect.poll(() => readFileSync(file, 'utf8'), LONG_TIMEOUT).toBe('new\n')
  } finally {
    await worker.close()
  }
})

it('prunes, checks the schema ids of a single topic, and exits with 10 if a restore is incomplete', {
  tags: 'long',
}, async () => {
  const [url, schema] = [join(scratchDir(), 'backup'), join(scratchDir(), 'order.avsc')]
  await using source = await startKafka({ registry: true, topics: ['orders'] })
  await using other = await startKafka({ registry: true })
  for (const [cluster, name] of [
    [source, 'amount'],
    [other, 'account'],
  ] as const) {
    writeFileSync(schema, JSON.stringify({ type: 'record', name: 'Order', fields: [{ name, type: 'long' }] }))
    await output('schema', 'register', 'orders-value', schema, '-r', cluster.registryUrl)
  }
  await using kafka = new Kafka({ brokers: source.brokers })
  await kafka.producer().send('orders', { value: Buffer.from([0, 0, 0, 0, 1, 14]) })
  await kafka.admin().users.setPassword('ada', { password: 'secret' })
  for (let count = 0; count < 2; count++) {
    await output('backup', 'create', url, '--throttle', '10MB/s', '-b', source.bootstrapServers)
  }
  expect((await run('backup', 'prune', url, '--keep-last', '1', '--dry-run')).err).toMatch(
    /1 run.*Nothing was changed/s,
  )
  expect((await run('backup', 'prune', url, '--keep-last', '1', '--yes')).err).toContain('Pruned 1 run')

  const restoreCopy = (brokers: string) =>
    run('backup', 'restore', url, '--topic', 'orders', '--as', 'copy', '-b', brokers)
  expect((await restoreCopy(other.bootstrapServers)).err).toContain('a different schema in this cluster: 1.')
  expect(await output('topic', 'list', '-b', other.bootstrapServers)).not.toContain('copy')
  expect(await restoreCopy(source.bootstrapServers)).toMatchObject({ code: 0 })
  expect(
    await output(
      'consume',
      'copy',
      '-o',
      'beginning',
      '-e',
      '-b',
      source.bootstrapServers,
      '--registry',
      source.registryUrl,
    ),
  ).toContain('"amount":7')

  await using empty = await startKafka()
  const { code, err } = await run('backup', 'restore', url, '-b', empty.bootstrapServers)
  expect([code, err]).toEqual([10, expect.stringMatching(/incomplete.*SCRAM users.*ada/s)])
  await using restored = new Kafka({ brokers: empty.brokers })
  await restored.admin().users.setPassword('ada', { password: 'new' })
  expect((await run('backup', 'restore', url, '-b', empty.bootstrapServers)).code).toBe(0)
})
