import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import type { LoginMethods } from '../../src/login-types.ts'
import { FailureNotice } from '../components/notice.tsx'
import { useLive } from '../state/live.ts'
import { logIn } from '../state/session.ts'
import { ClusterSwitch } from './cluster-switch.tsx'
import { Logo } from './logo.tsx'
import { SingleSignOn } from './single-sign-on.tsx'

/** Replaces the requested page until the user has logged in. */
export function Login(): VNode {
  const { data: methods, error } = useLive<LoginMethods>('/api/login')
  document.title = 'Log in · Ottla'
  return (
    <main class="login">
      <p class="brand">
        <Logo />
        Ottla
      </p>
      <ClusterSwitch />
      <h1>Log in</h1>
      <p class="soft">Your permissions determine what you can see and change.</p>
      {error !== null && <FailureNotice text={error} />}
      {methods?.singleSignOnUrl != null && <SingleSignOn url={methods.singleSignOnUrl} />}
      {methods?.hasPasswords === true && <PasswordForm isPrimary={methods.singleSignOnUrl === null} />}
    </main>
  )
}

function PasswordForm({ isPrimary }: { readonly isPrimary: boolean }): VNode {
  const error = useSignal<string | null>(null)
  const isWaiting = useSignal(false)
  const send = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    const fields = new FormData(event.currentTarget as HTMLFormElement)
    isWaiting.value = true
    try {
      await logIn(fields.get('name') as string, fields.get('password') as string)
    } catch (failure) {
      error.value = (failure as Error).message
      isWaiting.value = false
    }
  }
  return (
    <form class="form" onSubmit={(event) => void send(event)}>
      <p class="soft">{isPrimary ? 'Enter' : 'Or enter'} your name and password.</p>
      {error.value !== null && <FailureNotice text={error.value} />}
      <label class="line">
        Name
        <input class="field" name="name" required autocomplete="username" spellcheck={false} autofocus={isPrimary} />
      </label>
      <label class="line">
        Password
        <input class="field" name="password" type="password" required autocomplete="current-password" />
      </label>
      <p>
        <button class={isPrimary ? 'button main' : 'button'} disabled={isWaiting.value}>
          Log in
        </button>
      </p>
    </form>
  )
}
