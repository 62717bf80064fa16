import { expect, it } from 'vitest'
import { TwoClusters } from './mirror.test-support.ts'

async function mirror(topics: string[], settings: { exclude?: string } = {}) {
  const two = await TwoClusters.start()
  await two.run(two.a.admin().topics.create(topics))
  const { partitions, warnings } = await two.mirror(settings)
  return { mirrored: partitions.map(({ topic }) => topic).sort(), warnings }
}

it('excludes the SQL command log by default, but no user topic that resembles a system topic', async () => {
  const userTopics = ['_orders', 'connection-status', 'hr.internal', 'pay.dead.redriven']
  expect(await mirror(['_sql-commands', '_ottla_backups', ...userTopics])).toEqual({
    mirrored: userTopics,
    warnings: [],
  })
})

it('warns if a custom exclusion lets the SQL command log through', async () => {
  expect(await mirror(['_sql-commands', 'tmp'], { exclude: 'tmp' })).toEqual({
    mirrored: ['_sql-commands'],
    warnings: [expect.stringContaining('_sql-commands')],
  })
})

it('warns about a selected topic that it skips because of a reserved name', async () => {
  expect(await mirror(['orders', '__orders', '__excluded'], { exclude: '__excluded' })).toEqual({
    mirrored: ['orders'],
    warnings: [expect.stringContaining('__orders')],
  })
})
