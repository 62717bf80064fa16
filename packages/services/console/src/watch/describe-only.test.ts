import { expect, it } from 'vitest'
import type { GroupList, Overview } from '../api-types.ts'
import { openGuardedConsole } from '../team/team.test-support.ts'

it('counts the lag of a topic that the user may describe but not read, and does not vouch for its group', async () => {
  const { url, kafka, allowOnly } = await openGuardedConsole([])
  await kafka.admin().topics.create({ name: 'orders', partitions: 2 })
  await kafka.producer().send('orders', { value: 'a', partition: 0 })
  const offsets = [0, 1].map((partition) => ({ topic: 'orders', partition, offset: 0 }))
  await kafka.admin().groups.commit('billing', offsets)
  await allowOnly('orders', 'describe')
  const { groups } = (await (await fetch(`${url}/api/groups`)).json()) as GroupList
  expect(groups).toMatchObject([{ unread: '1', lagMs: null }])
  expect((await (await fetch(`${url}/api/overview`)).json()) as Overview).toMatchObject({
    hasUnknownLag: true,
    unchecked: expect.arrayContaining([
      expect.stringContaining('the age of the unread records of billing'),
    ]) as string[],
  })
})
