import { MetricRegistry } from '@ottla/base'
import { startHttp } from '@ottla/host'
import { expect, it, onTestFinished } from 'vitest'
import { callApi, openGuardedConsole } from '../team/team.test-support.ts'

it('shows and uses a schema only if the user may read schemas', async () => {
  const registry = await startHttp({
    host: '127.0.0.1',
    port: 0,
    metrics: new MetricRegistry(),
    notReady: () => null,
    // The newest schema of each subject has the id 1.
    fallback: () => ({
      fetch: () => Response.json({ subject: 'orders-value', version: 1, id: 1, schema: '"string"' }),
    }),
  })
  onTestFinished(() => registry.close())
  const { url, allowOnly } = await openGuardedConsole(['orders'], `http://127.0.0.1:${registry.address.port}`)
  const write = (body: object) => callApi(url, 'orders/records', 'POST', { schemaId: 1, ...body })
  const useSchema = () =>
    Promise.all([
      callApi(url, 'orders/schema'),
      callApi(url, 'orders/made-up-value'),
      write({ madeUp: true }),
      write({ value: '"fits"' }),
      write({ value: '5', schemaId: 2 }),
    ])
  await allowOnly('_schemas', 'describe')
  for (const response of await useSchema()) {
    expect(response).toMatchObject({ status: 403, body: { error: { code: 'NO_SCHEMAS' } } })
  }
  // The copy of a record keeps its bytes, so it needs no schema.
  expect(await write({ value: 'AAAAAAEA', base64: ['value'] })).toMatchObject({ body: { records: 1 } })
  await allowOnly('_schemas', 'read')
  expect((await useSchema()).map(({ status }) => status)).toEqual([200, 200, 200, 200, 400])
})
