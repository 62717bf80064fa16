/**
 * The prefix of the console's URLs: its base path, and the current cluster if it has several. Screens use paths without
 * the prefix. Switching clusters reloads the page, so that no data carries over.
 */
import { options } from 'preact'
import { clusterPath, splitPath } from '../../src/http/cluster-path.ts'

/** For example `/kafka`, or empty. Every script is served from `assets` below it. */
export const basePath: string = import.meta.url.slice(window.location.origin.length).replace(/\/assets\/[^/]*$/, '')

/** Splits a path in the browser's address bar. */
export function splitLocation(pathname: string): ReturnType<typeof splitPath> {
  return splitPath(`${pathname}/`.startsWith(`${basePath}/`) ? pathname.slice(basePath.length) : pathname)
}

/** null if the console has only one. */
export const cluster: string | null = splitLocation(window.location.pathname).cluster

/** Adds the prefix to a page or API path. Other URLs are unchanged. */
export function withPrefix(href: string): string {
  if (!/^\/(?!\/)/.test(href)) return href
  return basePath + (cluster === null ? '' : clusterPath(cluster)) + href
}

/** Puts the prefix into each link, so that a copied link and a new tab show the same page. */
export function prefixLinks(): void {
  const before = options.vnode?.bind(options)
  options.vnode = (vnode) => {
    const props = vnode.props as { href?: unknown }
    // Preact copies a node that is rendered twice, and calls this hook again with the same props.
    if (vnode.type === 'a' && typeof props.href === 'string' && !prefixedProps.has(props)) {
      prefixedProps.add(props)
      props.href = withPrefix(props.href)
    }
    before?.(vnode)
  }
}

const prefixedProps = new WeakSet<object>()
