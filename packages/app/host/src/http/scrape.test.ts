import { MetricRegistry } from '@ottla/base'
import { expect, it, onTestFinished } from 'vitest'
import { startHttp } from './server.ts'

it('a large scrape yields to the event loop, and keeps each family together', async () => {
  const partitions = Array.from({ length: 20_000 }, (_, index) => String(index))
  const metrics = new MetricRegistry()
  metrics.source(function* () {
    let turns = 0
    setImmediate(() => turns++)
    const id = { group: 'log', type: '' }
    for (const partition of partitions) {
      for (const name of ['start', 'end']) yield { id: { ...id, name, tags: { partition } }, kind: 'gauge', value: 0 }
    }
    yield { id: { ...id, name: 'turns' }, kind: 'gauge', value: turns }
  })
  const server = await startHttp({ host: '127.0.0.1', port: 0, metrics, notReady: () => null })
  onTestFinished(() => server.close())
  const text = await (await fetch(`http://127.0.0.1:${server.address.port}/metrics`)).text()
  const family = (name: string): string =>
    `# TYPE ${name} gauge\n${partitions.map((partition) => `${name}{partition="${partition}"} 0\n`).join('')}`
  expect(text).toBe(`${family('log_start')}${family('log_end')}# TYPE log_turns gauge\nlog_turns 1\n`)
})
