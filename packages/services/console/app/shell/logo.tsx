import type { VNode } from 'preact'

export function Logo(): VNode {
  return (
    <svg
      width="18"
      height="18"
      viewBox="0 0 18 18"
      fill="none"
      stroke="currentColor"
      stroke-width="2"
      aria-hidden="true"
    >
      <path d="M9 4h5M2 9h12M6 14h8" />
      <path class="now" d="M16 1v16" />
    </svg>
  )
}
