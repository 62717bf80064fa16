import { output } from '@ottla/cli/test-support'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'

it('prints long signatures in full, with and without a server', { timeout: 60_000 }, async () => {
  await using cluster = await startKafka({ sql: true })
  for (const server of [['--no-server'], ['--server', cluster.sqlUrl]]) {
    const text = await output(
      'sql',
      'describe function substring',
      '-o',
      'table',
      '-b',
      cluster.bootstrapServers,
      ...server,
    )
    expect(text).toContain('signature    substring(text STRING, start INTEGER, [length INTEGER]) -> STRING\n')
    expect(text).toContain(`example      substring('eu-west-1', 4, 4) → "west"\n`)
  }
})
