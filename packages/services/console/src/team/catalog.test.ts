import { readCatalog, writeCatalog } from '@ottla/platform'
import { expect, it } from 'vitest'
import { callApi, openGuardedConsole } from './team.test-support.ts'

const ENTRY = { owner: 'checkout', description: 'Paid orders.\nIn €.', tags: ['eu', 'money'] }

it('shares the catalog with the commands, and shows only the entries of topics that the user may describe', async () => {
  const { url, kafka, allowOnly } = await openGuardedConsole(['orders', 'secret'])
  const catalog = async (): Promise<unknown> => await (await fetch(`${url}/api/catalog`)).json()
  const save = (topic: string, entry: object): ReturnType<typeof callApi> =>
    callApi(url, `${topic}/catalog`, 'POST', entry)
  expect(await catalog()).toEqual({ entries: [], problem: null })
  expect((await save('orders', { ...ENTRY, tags: ['money', 'eu', 'eu'] })).status).toBe(200)
  expect((await readCatalog(kafka)).get('orders')).toEqual(ENTRY)
  expect(await catalog()).toEqual({ entries: [{ topic: 'orders', ...ENTRY }], problem: null })
  await writeCatalog(kafka, 'secret', ENTRY)
  for (const value of ['{"tags":["a b"]}', 'null', '{']) {
    await kafka.producer().send('_ottla_catalog', { key: 'topic/orders', value })
  }
  expect(await catalog()).toMatchObject({ entries: [{ topic: 'orders', ...ENTRY }, { topic: 'secret' }] })
  expect((await save('orders', { ...ENTRY, owner: 'a\nb' })).status).toBe(400)
  expect((await save('missing', ENTRY)).status).toBe(404)

  await allowOnly('secret')
  await allowOnly('orders', 'describe')
  await expect.poll(catalog, { timeout: 50_000 }).toEqual({ entries: [{ topic: 'orders', ...ENTRY }], problem: null })
  for (const topic of ['orders', 'secret']) {
    expect((await save(topic, ENTRY)).body).toMatchObject({ error: { code: 'TOPIC_AUTHORIZATION_FAILED' } })
  }
  expect((await callApi(url, '_ottla_catalog/records')).status).toBe(403)
  await allowOnly('_ottla_catalog', 'describe')
  expect(await catalog()).toEqual({ entries: [], problem: expect.stringContaining('READ') as string })
})
