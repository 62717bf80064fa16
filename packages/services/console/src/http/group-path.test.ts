import { expect, it } from 'vitest'
import type { GroupPage } from '../api-types.ts'
import { openConsole } from '../console.test-support.ts'
import { encodeGroupSegment } from './group-path.ts'

it('opens groups whose names a browser would remove from the path', async () => {
  const { url, kafka } = await openConsole(['orders'])
  const ids = ['.', '..', '~.', '~~..', '...', '~a']
  for (const id of ids) await kafka.admin().groups.commit(id, [{ topic: 'orders', partition: 0, offset: 0 }])
  const opened = async (id: string): Promise<string | undefined> =>
    ((await (await fetch(`${url}/api/groups/${encodeGroupSegment(id)}`)).json()) as Partial<GroupPage>).group?.id
  await expect.poll(() => Promise.all(ids.map(opened)), { timeout: 30_000 }).toEqual(ids)
})
