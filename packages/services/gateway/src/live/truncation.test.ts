import { createLossyTopic } from '@ottla/testing/test-support'
import { expect, it } from 'vitest'
import { ask, listen, setUp, valuesOf } from '../gateways.test-support.ts'

it('a truncation ends the stream and invalidates only the cursors after it, although the log has grown again', async () => {
  const { kafka, cluster, url } = await setUp({ brokers: 3 })
  const topic = await createLossyTopic(cluster, kafka, 'a')
  const send = (value: string) => kafka.producer().send('a', { value })
  await send('kept')
  const stream = await listen(`${url}/topics/a/events?from=earliest`)
  const events = await stream.take(1)
  await topic.loseWritesOf(async () => {
    await send('lost')
    events.push(...(await stream.take(1)))
  })
  await send('first')
  await send('second')
  expect(valuesOf(events)).toEqual(['kept', 'lost'])
  expect(valuesOf(await stream.take(1))).toEqual(['end'])
  const resumed = await listen(`${url}/topics/a/events`, { 'last-event-id': events[0]!.id! })
  expect(valuesOf(await resumed.take(2))).toEqual(['first', 'second'])
  expect(await ask(`GET ${url}/topics/a/events`, undefined, { 'last-event-id': events[1]!.id! })).toMatchObject({
    status: 416,
  })
})
