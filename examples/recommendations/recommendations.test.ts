import { TopologyTestDriver } from 'ottla/streams/testing'
import { expect, it } from 'vitest'
import { findRecommendations, purchases, together } from './recommendations.ts'
import { recommended } from './row.ts'

it('recommends products that people buy together', async () => {
  const driver = new TopologyTestDriver(findRecommendations())
  const input = driver.createInputTopic(purchases)
  for (const [customer, product] of [
    ['ann', 'Tent'],
    ['ann', 'Lamp'],
    ['bob', 'Tent'],
    ['bob', 'Lamp'],
    ['cem', 'Book'],
    ['cem', 'Tent'],
  ] as const) {
    await input.pipeInput(customer, product)
  }
  const newest = new Map(await driver.createOutputTopic(together).readKeyValuesToList())
  expect(newest.get('Tent')).toEqual({ Lamp: 2, Book: 1 })
  expect(recommended(newest.get('Tent')!)).toEqual(['Lamp', 'Book'])
  expect(newest.get('Book')).toEqual({ Tent: 1 })
})
