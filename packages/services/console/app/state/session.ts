/** The login of the person who looks at the pages. Only brokers whose users have passwords ask for one. */
import { call, needsLogin } from './api.ts'
import { inCluster } from './cluster.ts'

/** Rejects with a CallError. */
export async function logIn(name: string, password: string): Promise<void> {
  await call('/api/session', { method: 'POST', body: { name, password } })
  needsLogin.value = false
}

export async function logOut(): Promise<void> {
  await call('/api/session', { method: 'DELETE' })
  // A new page has none of the data that this user has seen.
  window.location.assign(inCluster('/'))
}
