/**
 * The current cluster of a multi-cluster console. Screens use paths without the cluster prefix. Switching clusters
 * reloads the page, so that no data carries over.
 */
import { options } from 'preact'
import { clusterPath, splitPath } from '../../src/http/cluster-path.ts'

/** null if the console has only one. */
export const cluster: string | null = splitPath(window.location.pathname).cluster

/** Adds the cluster prefix to a page or API path. Other URLs are unchanged. */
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
