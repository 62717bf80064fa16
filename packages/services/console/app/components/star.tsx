import { computed } from '@preact/signals'
import type { VNode } from 'preact'
import { persistedClusterSignal } from '../state/saved.ts'

/** Space-separated topic names. */
const starredTopics = persistedClusterSignal('starred')
const starredNames = computed(() => new Set(starredTopics.value.split(' ')))

export function isStarred(name: string): boolean {
  return starredNames.value.has(name)
}

export function StarButton({ name }: { readonly name: string }): VNode {
  const isOn = isStarred(name)
  const change = (): void => {
    const others = starredTopics.value.split(' ').filter((starredName) => starredName !== name && starredName !== '')
    starredTopics.value = (isOn ? others : [...others, name]).join(' ')
  }
  return (
    <button class="star" type="button" aria-pressed={isOn} aria-label={`Star ${name}`} onClick={change}>
      <svg width="14" height="14" viewBox="0 0 14 14" aria-hidden="true">
        <path d="M7 1.2l1.8 3.7 4 .6-2.9 2.8.7 4L7 10.4l-3.6 1.9.7-4L1.2 5.5l4-.6z" />
      </svg>
    </button>
  )
}
