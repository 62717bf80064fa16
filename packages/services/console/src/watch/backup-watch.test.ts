import { reportBackup } from '@ottla/platform'
import { expect, it } from 'vitest'
import { openConsole } from '../console.test-support.ts'

it('the topic page shows the latest backup that contains the topic', async () => {
  const { url, kafka } = await openConsole(['orders', 'other'])
  const backupOf = async (topic: string) =>
    ((await (await fetch(`${url}/api/topics/${topic}`)).json()) as { backup?: unknown }).backup
  const orders = await kafka.admin().topics.describe('orders')
  for (const backup of [
    { url: 's3://b/old', atMs: 1000 },
    { url: 's3://b/new', atMs: 2000 },
  ]) {
    await reportBackup(kafka, backup, orders)
    await expect.poll(() => backupOf('orders'), { timeout: 50_000 }).toEqual(backup)
  }
  expect(await backupOf('other')).toBeNull()
})
