/** The contract between the login page and the process that hosts the console. */

/** The response of `GET /api/login`, which needs no session. */
export interface LoginMethods {
  readonly hasPasswords: boolean
  /** Starts a single sign-on, and takes the page to return to as `next`. null if it is not configured. */
  readonly singleSignOnUrl: string | null
}

/** The parameter `login_error` after a failed single sign-on. It is a code, so no link can put text on the page. */
export type LoginFailure = 'expired' | 'denied' | 'provider' | 'token' | 'role' | 'cluster' | 'busy'
