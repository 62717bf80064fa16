import type { VNode } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { currentUrl } from '../state/route.ts'

interface TabsProps {
  readonly label: string
  readonly tabs: readonly { readonly title: string; readonly href: string }[]
}

/** Tab navigation. Each tab is a separate page. */
export function Tabs({ label, tabs }: TabsProps): VNode {
  const links = useRef<HTMLElement>(null)
  // On a phone, the tabs do not all fit.
  useEffect(() => {
    const current = links.current!.querySelector<HTMLElement>('[aria-current]')
    links.current!.scrollLeft = (current?.offsetLeft ?? 0) - window.innerWidth / 2
  }, [tabs.length])
  return (
    <nav ref={links} class="tabs" aria-label={label}>
      {tabs.map(({ title, href }) => (
        <a key={href} href={href} aria-current={currentUrl.value.pathname === href ? 'page' : undefined}>
          {title}
        </a>
      ))}
    </nav>
  )
}
