/** In a console with several clusters, the pages and the API of each are below `/clusters/NAME`. */

/** Returns the names of the clusters, as `{ clusters: string[] }`. It needs no login. */
export const CLUSTERS_PATH = '/api/clusters'

export function clusterPath(name: string): string {
  return `/clusters/${name}`
}

/** Such a name needs no escapes in a path or in a cookie. */
export function isClusterName(name: string): boolean {
  return /^\w[\w.-]*$/.test(name)
}

/** `cluster` is null if the path names none. `rest` is the path in a console with one cluster. */
export function splitPath(path: string): { readonly cluster: string | null; readonly rest: string } {
  const [, cluster = null, rest = path] = /^\/clusters\/([^/]+)(.*)$/.exec(path) ?? []
  return { cluster, rest: rest || '/' }
}
