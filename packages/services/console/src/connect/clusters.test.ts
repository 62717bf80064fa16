import { expect, it } from 'vitest'
import { ConnectClusters } from './clusters.ts'

it.for(['shop', 'a:b', 'java:shop', 'default:shop'])(
  'locates a connector named %s in its own cluster',
  async (name) => {
    const clusters = new ConnectClusters('http://ottla', { java: 'http://java' })
    const { items } = await clusters.collect(async (worker, qualify) => [{ worker, id: qualify(name) }])
    expect(items).toHaveLength(2)
    for (const { worker, id } of items) {
      expect(clusters.locate(id).worker).toBe(worker)
      expect(clusters.locate(id).name).toBe(name)
    }
  },
)
