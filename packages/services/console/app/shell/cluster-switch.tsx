import { signal } from '@preact/signals'
import type { VNode } from 'preact'
import { CLUSTERS_PATH, clusterPath } from '../../src/http/cluster-path.ts'
import { screens } from '../screens/index.ts'
import { callApi } from '../state/api.ts'
import { basePath, cluster } from '../state/cluster.ts'
import { currentUrl } from '../state/route.ts'

const clusterNames = signal(cluster === null ? [] : [cluster])

/** Errors are ignored, because the page's other requests report the same failure. */
export async function loadClusters(): Promise<void> {
  if (cluster === null) return
  const found = await callApi<{ clusters: string[] }>(window.location.origin + basePath + CLUSTERS_PATH).catch(
    () => null,
  )
  if (found !== null) clusterNames.value = found.clusters
}

/** Opens the same section in another cluster, which may lack the current topic or group. */
function switchTo(name: string): void {
  const section = `/${currentUrl.value.pathname.split('/')[1]!}`
  window.location.assign(
    basePath +
      clusterPath(name) +
      (screens.some(({ path, needsQuery }) => path === section && needsQuery !== true) ? section : '/'),
  )
}

export function ClusterSwitch(): VNode | null {
  if (cluster === null) return null
  return (
    <select
      aria-label="Cluster"
      value={cluster}
      onChange={({ currentTarget }) => {
        const name = currentTarget.value
        // The back button may restore this page as it is now.
        currentTarget.value = cluster!
        switchTo(name)
      }}
    >
      {clusterNames.value.map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  )
}
