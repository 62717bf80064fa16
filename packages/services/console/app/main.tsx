/** The browser application. */
import { render } from 'preact'
import { Frame } from './shell/frame.tsx'
import { listenToKeys } from './shell/keys.ts'
import { followOverview } from './state/overview.ts'
import { followLinks } from './state/route.ts'

followLinks()
listenToKeys()
followOverview()
render(<Frame />, document.body)
