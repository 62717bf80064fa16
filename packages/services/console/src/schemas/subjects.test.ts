import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { type NewSchema, Subjects } from './subjects.ts'

it('reports the rule and path of an incompatibility, whatever the property is called', async () => {
  await using server = await startKafka({ registry: true })
  const subjects = new Subjects(server.registryUrl, () => false)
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
