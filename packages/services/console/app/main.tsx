/** The browser application. */
import { render } from 'preact'
import { loadClusters } from './shell/cluster-switch.tsx'
import { Frame } from './shell/frame.tsx'
import { listenToKeys } from './shell/keys.ts'
import { nameClusterInLinks } from './state/cluster.ts'
import { followOverview } from './state/overview.ts'
import { interceptLinks } from './state/route.ts'

nameClusterInLinks()
void loadClusters()
interceptLinks()
listenToKeys()
followOverview()
render(<Frame />, document.body)
