import { MetricRegistry } from '@ottla/base'
import { startHttp } from '@ottla/server'
import { expect, it, onTestFinished } from 'vitest'
import { ask, openGuardedConsole } from '../team/team.test-support.ts'

it('makes up records for a schema of another topic only if the user may read all schemas', async () => {
  const registry = await startHttp({
    host: '127.0.0.1',
    port: 0,
    metrics: new MetricRegistry(),
    notReady: () => null,
    // The newest schema of each subject has the id 1.
    others: (_request, response) => void response.end(JSON.stringify({ id: 1, schema: '"string"' })),
  })
  onTestFinished(() => registry.close())
  const { url, allowOnly } = await openGuardedConsole(['orders'], `http://127.0.0.1:${registry.address.port}`)
  const write = (schemaId: number) => ask(url, 'orders/records', 'POST', { schemaId, madeUp: true })
  await allowOnly('_schemas')
  expect(await write(1)).toMatchObject({ body: { records: 1 } })
  expect(await write(2)).toMatchObject({ status: 403, body: { error: { code: 'NO_SCHEMAS' } } })
  await allowOnly('_schemas', 'read')
  expect(await write(2)).toMatchObject({ body: { records: 1 } })
})
