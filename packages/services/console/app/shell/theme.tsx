import type { VNode } from 'preact'
import { persistedSignal } from '../state/saved.ts'

const theme = persistedSignal('theme')
theme.subscribe((chosen) => {
  document.documentElement.dataset.theme = chosen
})

export function ThemeSwitch(): VNode {
  return (
    <select
      class="quiet"
      aria-label="Theme"
      value={theme.value}
      onChange={({ currentTarget }) => {
        theme.value = currentTarget.value
      }}
    >
      <option value="">System theme</option>
      <option value="light">Light</option>
      <option value="dark">Dark</option>
    </select>
  )
}
