/** The browser application. */
import { render } from 'preact'
import { loadClusters } from './shell/cluster-switch.tsx'
import { Frame } from './shell/frame.tsx'
import { listenToKeys } from './shell/keys.ts'
import { reportInput } from './state/api.ts'
import { ignoreRepeatedInput } from './state/change.ts'
import { prefixLinks } from './state/cluster.ts'
import { followOverview } from './state/overview.ts'
import { interceptLinks } from './state/route.ts'

prefixLinks()
void loadClusters()
interceptLinks()
listenToKeys()
reportInput()
ignoreRepeatedInput()
followOverview()
render(<Frame />, document.body)
