/** Passes each request to the console of the cluster that its path names. These consoles share nothing. */
import { type App, createApp, jsonResponse, respond } from '@ottla/http'
import { CLUSTERS_PATH, clusterPath, splitPath } from './cluster-path.ts'
import { SECURITY_HEADERS } from './headers.ts'
import { sendPage } from './pages.ts'

/** The keys are names that pass `isClusterName`. A page without a cluster leads to the first one. */
export function clustersApp(consoles: ReadonlyMap<string, Pick<App, 'fetch'>>, basePath: string): App {
  const clusters = [...consoles.keys()]
  const json = (status: number, value: object): Response => jsonResponse(status, value, SECURITY_HEADERS)
  const app = createApp()
  app.get(CLUSTERS_PATH, () => json(200, { clusters }))
  app.get('/assets/*', ({ req }) => sendPage(req.path, basePath))
  app.all('*', async ({ req, env }) => {
    const url = new URL(req.url)
    const { cluster, rest } = splitPath(url.pathname)
    const shown = cluster === null ? undefined : consoles.get(cluster)
    if (shown !== undefined) {
      url.pathname = rest
      // The body is read from Node's request in `env`.
      const { method, headers } = req.raw
      return await shown.fetch(new Request(url, { method, headers }), env)
    }
    // API requests are never redirected to a default cluster.
    if (cluster === null && !rest.startsWith('/api/')) {
      return respond(302, 'text/plain', '', { location: basePath + clusterPath(clusters[0]!) + rest + url.search })
    }
    const message = `this console has several clusters. Begin the path with one of ${clusters.map(clusterPath).join(', ')}`
    return json(404, { error: { code: 'NO_SUCH_CLUSTER', message } })
  })
  return app
}
