import { signal } from '@preact/signals'
import type { ComponentType, VNode } from 'preact'
import { useEffect } from 'preact/hooks'
import { Loading } from './loading.tsx'
import { FailureNotice } from './notice.tsx'

type Page = ComponentType<{ readonly name: string }>

/** Loads a page's code on first use, to keep the initial bundle small. */
export function lazy(load: () => Promise<Page>): Page {
  const loaded = signal<Page | 'failed' | null>(null)
  const start = async (): Promise<void> => {
    loaded.value = await load().catch(() => 'failed' as const)
  }
  return function Lazy({ name }): VNode {
    useEffect(() => void start(), [])
    const Shown = loaded.value
    if (Shown === 'failed') return <FailureNotice text="This page failed to load. Reload to try again." />
    return Shown === null ? <Loading /> : <Shown name={name} />
  }
}
