/** The frame around every page. */
import type { VNode } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { formatCount, UNKNOWN } from '../format.ts'
import { type Screen, screenAt, screens } from '../screens/index.ts'
import { needsLogin } from '../state/api.ts'
import { cluster } from '../state/cluster.ts'
import { denialReason, overview } from '../state/overview.ts'
import { currentUrl } from '../state/route.ts'
import { ClusterSwitch } from './cluster-switch.tsx'
import { ShortcutList } from './key-list.tsx'
import { Login } from './login.tsx'
import { Logo } from './logo.tsx'
import { OutageBanner } from './outage-banner.tsx'
import { openPalette, Palette } from './palette.tsx'
import { ThemeSwitch } from './theme.tsx'
import { ConsoleClock } from './time.tsx'
import { User } from './user.tsx'

export function Frame(): VNode {
  return needsLogin.value ? <Login /> : <Page />
}

function Page(): VNode {
  const found = screenAt(currentUrl.value.pathname)
  document.title = `${found?.name || found?.screen.title || 'Not found'} · ${cluster ?? 'Ottla'}`
  return (
    <div class="frame">
      <a class="skip button" href="#main" onClick={skipToContent}>
        Skip to content
      </a>
      <Sidebar />
      <div>
        <header class="top">
          <button class="jump" type="button" onClick={openPalette}>
            <span class="cut">
              Go to<span class="wider"> topic, group, page</span>
            </span>{' '}
            <kbd>{IS_MAC ? '⌘K' : 'Ctrl K'}</kbd>
          </button>
          {overview.value.data?.access.isReadOnly === true && <span class="read-only">Read-only</span>}
          <ConsoleClock />
          <ThemeSwitch />
          <User />
        </header>
        <main id="main" tabIndex={-1}>
          {/* The overview says the same in its heading. */}
          {currentUrl.value.pathname !== '/' && <OutageBanner />}
          {found === null ? <NotFound /> : <Content key={currentUrl.value.pathname} {...found} />}
        </main>
      </div>
      <Palette />
      <ShortcutList />
    </div>
  )
}

function Content({ screen, name }: { readonly screen: Screen; readonly name: string }): VNode {
  const denial = denialReason(screen.permission ?? 'read')
  if (denial === null) return <screen.show name={name} />
  return (
    <>
      <h1>{screen.title}</h1>
      <p class="facts">{denial}.</p>
    </>
  )
}

const IS_MAC = navigator.userAgent.includes('Mac')

function skipToContent(event: Event): void {
  event.preventDefault()
  document.querySelector('main')!.focus()
}

const NAVIGATION = Map.groupBy(
  screens.filter(({ key }) => key !== undefined),
  ({ section }) => section,
)

function Sidebar(): VNode {
  const { data } = overview.value
  const { pathname } = currentUrl.value
  const here = screenAt(pathname)?.screen.within ?? pathname
  // On a phone, the navigation collapses behind a button.
  const [isMenuOpen, setMenuOpen] = useState(false)
  useEffect(() => setMenuOpen(false), [pathname])
  return (
    <aside class="rail">
      <a class="brand" href="/">
        <Logo />
        Ottla
      </a>
      <div class="cluster" title={data === null ? '' : `Cluster ${data.clusterId}`}>
        {cluster === null ? <b>{data?.bootstrap ?? '…'}</b> : <ClusterSwitch />}
      </div>
      <button
        class="button menu"
        type="button"
        aria-expanded={isMenuOpen}
        aria-controls="menu"
        onClick={() => setMenuOpen(!isMenuOpen)}
      >
        Menu
      </button>
      <nav id="menu" aria-label="Main">
        {Array.from(NAVIGATION, ([section, pages]) => (
          <NavSection key={section} section={section} pages={pages} here={here} />
        ))}
      </nav>
    </aside>
  )
}

interface NavSectionProps {
  readonly section: Screen['section']
  readonly pages: readonly Screen[]
  /** The path of the current page. */
  readonly here: string
}

function NavSection({ section, pages, here }: NavSectionProps): VNode {
  const id = section && `menu-${section}`
  return (
    <>
      {section !== undefined && <h2 id={id}>{section}</h2>}
      <ul aria-labelledby={id}>
        {pages.map(({ path, title }) => {
          const isHere = path === '/' ? here === '/' : `${here}/`.startsWith(`${path}/`)
          return (
            <li key={path}>
              <a href={path} aria-current={isHere ? 'page' : undefined}>
                {title} <NavBadge path={path} />
              </a>
            </li>
          )
        })}
      </ul>
    </>
  )
}

function NavBadge({ path }: { readonly path: string }): VNode | null {
  const { data } = overview.value
  if (data === null) return null
  if (path === '/topics') return <span class="dim">{formatCount(data.topics)}</span>
  if (path === '/cluster') {
    const down = data.problems.filter(({ kind }) => kind === 'broker').length
    return down > 0 ? <span class="bad-text">{down} down</span> : <span class="dim">{formatCount(data.brokers)}</span>
  }
  if (path === '/alerts' && data.activeAlerts > 0) {
    return <span class="warn-text">{formatCount(data.activeAlerts)}</span>
  }
  if (path !== '/groups') return null
  const behind = data.problems.filter(({ kind }) => ['behind', 'stopped', 'out-of-range'].includes(kind)).length
  return behind > 0 ? (
    <span class="warn-text">{behind} behind</span>
  ) : (
    <span class="dim">{data.hasAllGroups ? formatCount(data.groups) : UNKNOWN}</span>
  )
}

function NotFound(): VNode {
  return (
    <>
      <h1>Page not found</h1>
      <p class="facts">
        <a class="link" href="/">
          Go to the overview
        </a>
      </p>
    </>
  )
}
