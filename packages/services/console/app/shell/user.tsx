import type { VNode } from 'preact'
import { overview } from '../state/overview.ts'
import { logOut } from '../state/session.ts'

export function User(): VNode | null {
  const { data } = overview.value
  if (data?.user == null) return null
  const { user, displayName, access } = data
  return (
    <button class="button quiet user" type="button" title={`Log out ${user}`} onClick={() => void logOut()}>
      <b class="cut">{displayName ?? user.replace(/^User:/, '')}</b>{' '}
      {access.role !== null && <span class="soft">{access.role}</span>} Log out
    </button>
  )
}
