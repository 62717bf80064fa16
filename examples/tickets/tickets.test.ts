import { TopologyTestDriver } from 'ottla/streams/testing'
import { expect, it } from 'vitest'
import { type Embed, sorted, sortTickets, tickets } from './tickets.ts'

/** It knows three words, so the test needs no model. */
const embed: Embed = async (texts) =>
  texts.map((text) => ['refund', 'package', 'password'].map((word) => Number(text.includes(word))))

it('gives a ticket to the nearest team', async () => {
  const driver = new TopologyTestDriver(await sortTickets(embed))
  await driver.createInputTopic(tickets).pipeInput('ann', 'where is my package?')
  expect(await driver.createOutputTopic(sorted).readKeyValuesToList()).toEqual([
    ['ann', { text: 'where is my package?', team: 'shipping' }],
  ])
})
