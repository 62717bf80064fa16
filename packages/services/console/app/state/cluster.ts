/**
 * The cluster of this page, if the console has several. The code of the pages uses paths without it. Another cluster
 * needs a new page load, so no data of one cluster stays in memory for the next.
 */
import { options } from 'preact'
import { clusterPath, splitPath } from '../../src/http/cluster-path.ts'

/** null if the console has only one. */
export const cluster: string | null = splitPath(window.location.pathname).cluster

/** The address that the browser needs for a path of a page or of the API. Other addresses stay as they are. */
export function inCluster(href: string): string {
  const isOwnPath = /^\/(?!\/)/.test(href) && splitPath(href).cluster === null
  return cluster !== null && isOwnPath ? clusterPath(cluster) + href : href
}

/** Puts the cluster into each link, so that a copied link and a new tab show the same cluster. */
export function nameClusterInLinks(): void {
  const before = options.vnode?.bind(options)
  options.vnode = (vnode) => {
    const props = vnode.props as { href?: unknown }
    if (vnode.type === 'a' && typeof props.href === 'string') props.href = inCluster(props.href)
    before?.(vnode)
  }
}
