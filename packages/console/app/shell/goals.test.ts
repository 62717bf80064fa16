import { expect, it } from 'vitest'
import { brokerGoal, findGoals, groupGoals, pageGoal, settingsSearch, topicGoals } from './goals.ts'

const goals = [
  pageGoal({ title: 'Cluster', path: '/cluster' }),
  pageGoal({ title: 'Cluster settings', path: '/settings' }),
  pageGoal({ title: 'Access', path: '/access' }),
  pageGoal({ title: 'Create a topic', path: '/create-topic' }),
  ...topicGoals({ name: 'demo-orders', isInternal: false }),
  ...topicGoals({ name: '__consumer_offsets', isInternal: true }),
  ...groupGoals({ id: 'demo-billing' }),
  ...groupGoals({ id: 'Orders' }),
  brokerGoal({ id: 1, address: 'kafka-a:9092' }),
]

it.each([
  ['demo bill', ['/groups/demo-billing']],
  ['orders', ['/groups/Orders', '/topics/demo-orders']],
  ['topic orders', ['/topics/demo-orders']],
  ['acl', ['/access']],
  ['broker', ['/cluster/1', '/cluster', '/settings']],
  ['kafka-a', ['/cluster/1']],
  ['create topic', ['/create-topic']],
  ['produce', ['/topics/demo-orders/write']],
  ['write to topic demo', ['/topics/demo-orders/write']],
  ['retention', ['/settings', '/topics/demo-orders/settings', '/topics/__consumer_offsets/settings']],
  ['settings of orders', ['/topics/demo-orders/settings']],
  ['reset group bill', ['/groups/demo-billing/move']],
  ['demo nothing', []],
])('the palette finds %s', (text, expected) => {
  expect(findGoals(goals, text).map(({ href }) => href)).toEqual(expected)
})

it('offers to search the settings for a word that can be a part of their names', () => {
  expect(settingsSearch('log.segment')).toMatchObject([{ href: '/settings?filter=log.segment' }])
  expect(settingsSearch('demo-orders')).toEqual([])
})
