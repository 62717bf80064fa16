/** The user's session. Only consoles of secured clusters require one. */
import { callApi, needsLogin } from './api.ts'
import { withPrefix } from './cluster.ts'

/** Rejects with a CallError. */
export async function logIn(name: string, password: string): Promise<void> {
  await callApi('/api/session', { method: 'POST', body: { name, password } })
  needsLogin.value = false
}

export async function logOut(): Promise<void> {
  await callApi('/api/session', { method: 'DELETE' })
  // A full page load discards the data that this user has seen.
  window.location.assign(withPrefix('/'))
}
