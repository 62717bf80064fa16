import type { VNode } from 'preact'
import type { LoginFailure } from '../../src/login-types.ts'
import { FailureNotice } from '../components/notice.tsx'
import { currentUrl, queryParam, withQuery } from '../state/route.ts'

const FAILURE_MESSAGES: Readonly<Record<LoginFailure, string>> = {
  expired: 'This login expired, or was started in another tab or browser. Try again.',
  denied: 'The identity provider denied access, or the login was canceled.',
  provider: "The login could not be completed with the identity provider. The console's log shows the reason.",
  token:
    "The identity provider logged you in, but the brokers rejected your access token. Ask an administrator to compare the issuer and audience in the console's log with the brokers' OAUTHBEARER settings.",
  role: 'Your account has no role in this console. Ask an administrator to add you to a group that has one.',
  cluster: 'No broker could be reached to verify your access token. Try again later.',
  busy: 'Too many logins are in progress. Try again in a moment.',
}

export function SingleSignOn({ url }: { readonly url: string }): VNode {
  const failure = queryParam('login_error')
  const href = `${url}?next=${encodeURIComponent(withQuery({ login_error: '' }) + currentUrl.value.hash)}`
  // A target exempts the links from client-side navigation.
  return (
    <div class="single-sign-on">
      {Object.hasOwn(FAILURE_MESSAGES, failure) && <FailureNotice text={FAILURE_MESSAGES[failure as LoginFailure]} />}
      <a class="button main" href={href} target="_self">
        Continue with single sign-on
      </a>
      <a class="button quiet" href={`${href}&prompt=login`} target="_self">
        Use another account
      </a>
    </div>
  )
}
