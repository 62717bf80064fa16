import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { output, run, runWith } from '../commands.test-support.ts'

describe('ottla produce and ottla consume', () => {
  let server: RunningKafka
  beforeAll(async () => {
    server = await startKafka({ topics: ['orders', 'copy', { name: 'spread', partitions: 3 }] })
    vi.stubEnv('OTTLA_BROKERS', server.bootstrapServers)
  })
  afterAll(async () => {
    vi.unstubAllEnvs()
    await server.stop()
  })
  const typed = async (input: string, ...args: string[]): ReturnType<typeof run> => runWith(input, 'produce', ...args)

  it('sends lines, and prints them in any form', async () => {
    expect(await typed('a:one\nb:two\nc:\nd:four\n', 'orders', '-K', ':', '-H', 'h=1', '-Z')).toEqual({
      code: 0,
      out: '',
      err: 'sent 4 records to orders\n',
    })
    expect(await output('consume', 'orders', '-e', '--from-beginning')).toBe('one\ntwo\n\nfour\n')
    expect(await output('consume', 'orders', '-c', '1', '-f', '%t/%p/%o %k=%v{hex} %K{big16} %h{%k:%v}%%\\n')).toBe(
      'orders/0/0 a=6f6e65 \0\x01 h:1%\n',
    )
    expect(await output('consume', 'orders', '-e', '--grep', '^t|d')).toBe('two\nfour\n')
    const lines = await output('consume', 'orders', '-J', '-e')
    expect(JSON.parse(lines.split('\n')[2]!)).toMatchObject({
      key: 'c',
      value: null,
      headers: [{ key: 'h', value: '1' }],
    })
    expect((await typed(lines, 'copy', '-J')).code).toBe(0)
    expect((await output('consume', 'copy', '-J', '-e')).replaceAll('"copy"', '"orders"')).toBe(lines)
  })

  it.each([
    ['start', 'one two  four'],
    ['-1', 'four'],
    ['+1', 'two  four'],
    ['1:3', 'two '],
    [':2', 'one two'],
    ['@-1h:end', 'one two  four'],
    ['@2020-01-01T08:00:00Z:@2020-01-02', ''],
  ])('reads the range %s', async (range, expected) => {
    const printed = await output('consume', 'orders', '-e', '-o', range)
    expect(printed.trimEnd().split('\n').join(' ')).toBe(expected.trimEnd())
  })

  it('reads all partitions or some', async () => {
    await typed('x\ny\n', 'spread', '-p', '2')
    expect(await output('consume', 'spread', '-e')).toBe('x\ny\n')
    expect(await output('consume', 'spread', '-e', '-p', '0', '-p', '1')).toBe('')
  })

  it('reads as a group, which stores its position', async () => {
    expect(await output('consume', 'orders', '-g', 'shop', '-c', '3')).toBe('one\ntwo\n\n')
    expect(await output('consume', 'orders', '-g', 'shop', '-e')).toBe('four\n')
    expect((await run('consume', 'orders', '-g', 'shop', '-o', '5')).err).toContain(
      'with --group, -o must be start or end',
    )
  })

  it('explains wrong options', async () => {
    expect((await run('consume', 'ordesr')).err).toBe('ottla: topic "ordesr" does not exist. Did you mean orders?\n')
    expect((await run('consume', 'orders', '-f', '%q')).err).toContain('unknown format placeholder %q. Use one of %t')
    expect((await run('consume', 'orders', '-o', 'yesterday')).err).toContain(
      'invalid offset "yesterday". Expected start',
    )
    expect((await typed('no colon', 'orders', '-K', ':')).err).toContain('the line "no colon" has no ":"')
    expect((await typed('{"x":1}', 'orders', '-J')).err).toContain('each line requires a value')
  })
})
