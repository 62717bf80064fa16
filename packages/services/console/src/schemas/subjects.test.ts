import { CpuQuota } from '@ottla/base'
import { nodeWorld } from '@ottla/client/internal'
import { startKafka } from '@ottla/testing'
import { expect, it, vi } from 'vitest'
import { type NewSchema, Subjects } from './subjects.ts'

it('reports the rule and path of an incompatibility, whatever the property is called', async () => {
  await using server = await startKafka({ registry: true })
  const subjects = new Subjects(server.registryUrl, () => false, new CpuQuota(nodeWorld().clock))
  const name = 'price (EUR at checkout)'
  const schema = (type: string): NewSchema => ({
    schemaType: 'JSON',
    schema: JSON.stringify({ type: 'object', properties: { [name]: { type } } }),
    references: [],
  })
  await subjects.register('orders-value', schema('number'))
  const { problems } = await subjects.check('orders-value', schema('string'))
  expect(problems).toMatchObject([{ rule: 'TYPE_CHANGED', path: `#/properties/${name}` }])
})

it('locates an error within the CPU quota of the user', async () => {
  await using server = await startKafka({ registry: true })
  const cpu = new CpuQuota(nodeWorld().clock)
  const metered = vi.spyOn(cpu, 'run')
  const schema = { schemaType: 'PROTOBUF', schema: 'message A {\n ? }', references: [] }
  expect(await new Subjects(server.registryUrl, () => false, cpu).check('a', schema)).toHaveProperty('location')
  expect(metered.mock.settledResults).toMatchObject([{ type: 'rejected' }])
})
