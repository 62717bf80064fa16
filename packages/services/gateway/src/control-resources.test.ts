import { expect, it } from 'vitest'
import { ask, basic, SECURED, setUp } from './gateways.test-support.ts'

it.each([
  ['without authentication', {}, 'connect-configs', 'schema-registry'],
  ['to a super user', SECURED, 'connect-configs', 'schema-registry'],
  ['with custom names', { 'ottla.control.topics': 'jobs', 'ottla.control.groups': 'workers' }, 'jobs', 'workers'],
])('serves no control topic and no group of a service %s', async (_, config, topic, group) => {
  const { url, cluster } = await setUp({ topics: ['a', topic], config })
  const call = (request: string, body?: object) => ask(request.replace(' ', ` ${url}`), body, basic('admin'))
  const consumer = '/consumers/g/instances/c'
  await call('POST /consumers/g', { name: 'c' })
  const records = [{ value: 'e30=' }]
  const requests: [string, object?][] = [
    [`POST /topics/${topic}/records`, { records }],
    ['POST /topics/%5Fsql-commands/records', { records }],
    [`POST /topics/${topic}`, { records }],
    [`POST /topics/${topic}/partitions/0`, { records }],
    [`POST /v3/clusters/${cluster.clusterId}/topics/${topic}/records`, { value: { type: 'JSON', data: 1 } }],
    [`GET /topics/${topic}`],
    [`GET /topics/${topic}/partitions/0/records`],
    [`GET /topics/a,${topic}/events`],
    ['POST /tokens', { write: [topic] }],
    ['POST /share-groups/q/receive', { topic }],
    [`POST /share-groups/${group}/receive`, { topic: 'a' }],
    ['POST /consumers/sql-SALES-0123abcd', {}],
    ['POST /consumers/connect%2Dcluster', {}],
    [`POST ${consumer}/subscription`, { topics: [topic] }],
    [`POST ${consumer}/assignments`, { partitions: [{ topic, partition: 0 }] }],
  ]
  for (const [request, body] of requests) expect((await call(request, body)).status, request).toBe(403)
  expect((await call('GET /topics')).json).toEqual(['a'])
  await call(`POST ${consumer}/subscription`, { topic_pattern: '.*' })
  expect((await call(`GET ${consumer}/subscription`)).json).toEqual({ topics: ['a'] })
  expect((await call(`GET ${consumer}/assignments`)).json).toEqual({ partitions: [{ topic: 'a', partition: 0 }] })
})
