import type { VNode } from 'preact'
import { overview } from '../state/overview.ts'
import { logOut } from '../state/session.ts'

export function User(): VNode | null {
  const user = overview.value.data?.user ?? null
  if (user === null) return null
  return (
    <button class="button quiet" type="button" title={`Log out ${user}`} onClick={() => void logOut()}>
      <b class="wide">{user.replace(/^User:/, '')}</b> Log out
    </button>
  )
}
