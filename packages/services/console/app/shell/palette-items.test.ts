import { expect, it } from 'vitest'
import {
  addRecent,
  brokerItem,
  groupItems,
  pageItem,
  searchItems,
  settingsSearch,
  topicItems,
} from './palette-items.ts'

const items = [
  pageItem({ title: 'Cluster', path: '/cluster' }),
  pageItem({ title: 'Cluster settings', path: '/settings' }),
  pageItem({ title: 'Access', path: '/access' }),
  pageItem({ title: 'Create a topic', path: '/create-topic' }),
  ...topicItems({ name: 'demo-orders', isInternal: false }),
  ...topicItems({ name: '__consumer_offsets', isInternal: true }),
  ...groupItems({ id: 'demo-billing' }),
  ...groupItems({ id: 'Orders' }),
  brokerItem({ id: 1, address: 'kafka-a:9092' }),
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
  ['dmord', ['/topics/demo-orders']],
  ['#ordrs', ['/topics/demo-orders']],
  ['dmbil', ['/groups/demo-billing']],
])('the palette finds %s', (text, expected) => {
  expect(searchItems(items, text).map(({ href }) => href)).toEqual(expected)
})

it('shows the name with the smallest gaps first', () => {
  const names = ['o-r-d-e-r-s', 'old-orders'].flatMap((name) => topicItems({ name, isInternal: false }))
  expect(searchItems(names, 'ordrs').map(({ name }) => name)).toEqual(['old-orders', 'o-r-d-e-r-s'])
})

it.each(['send back', 'failed', 'redrive'])('finds dead letters for %s', (text) => {
  const all = [...items, ...topicItems({ name: 'orders.dlq', isInternal: false, isDeadLetter: true })]
  expect(searchItems(all, text).map(({ href }) => href)).toEqual(['/topics/orders.dlq/failures'])
})

it('offers to search the settings for a word that can be a part of their names', () => {
  expect(settingsSearch('log.segment')).toMatchObject([{ href: '/settings?filter=log.segment' }])
  expect(settingsSearch('demo-orders')).toEqual([])
})

const hrefs = (text: string, recent: readonly string[] = []): string[] =>
  searchItems(items, text, recent).map(({ href }) => href)

it.each([
  ['#', ['/topics/demo-orders', '/topics/__consumer_offsets']],
  ['# orders', ['/topics/demo-orders']],
  ['@orders', ['/groups/Orders']],
  ['>orders', ['/topics/demo-orders/write', '/topics/demo-orders/settings', '/groups/Orders/move']],
  ['>create', ['/create-topic']],
])('%s finds only one kind', (text, expected) => {
  expect(hrefs(text)).toEqual(expected)
})

it('shows recent choices first, but after an exact name, and only if they still exist', () => {
  const recent = ['/topics/gone', '/topics/demo-orders/write', '/groups/demo-billing', '/topics/demo-orders']
  expect(hrefs('', recent).slice(0, 4)).toEqual([...recent.slice(1), '/cluster'])
  expect(hrefs('orders', recent)).toEqual(['/groups/Orders', '/topics/demo-orders/write', '/topics/demo-orders'])
  expect(hrefs('@', recent)).toEqual(['/groups/demo-billing', '/groups/Orders'])
})

it('finds a recent choice at the end of 50,000 names', () => {
  const many = Array.from({ length: 50_000 }, (_, n) => topicItems({ name: `t-${n}`, isInternal: false })).flat()
  const found = searchItems(many, 't-', ['/topics/t-49999'])
  expect([found.length, found[0]!.name]).toEqual([50, 't-49999'])
})

it('keeps the last ten choices, each once', () => {
  const recent = 'abcdefghijkc'.split('').reduce(addRecent, [] as readonly string[])
  expect(recent.join('')).toBe('ckjihgfedb')
})
