import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { Failure } from '../components/notice.tsx'
import { logIn } from '../state/session.ts'
import { ClusterSwitch } from './cluster-switch.tsx'
import { Logo } from './logo.tsx'

/** Replaces the requested page until the user has logged in. */
export function Login(): VNode {
  const error = useSignal<string | null>(null)
  const isWaiting = useSignal(false)
  document.title = 'Log in · Ottla'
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
    <main class="login">
      <p class="brand">
        <Logo />
        Ottla
      </p>
      <ClusterSwitch />
      <h1>Log in</h1>
      <p class="soft">Use the name and the password of a Kafka client. You see and change what this user may.</p>
      <form class="form" onSubmit={(event) => void send(event)}>
        {error.value !== null && <Failure text={error.value} />}
        <label class="line">
          Name
          <input class="field" name="name" required autocomplete="username" spellcheck={false} autofocus />
        </label>
        <label class="line">
          Password
          <input class="field" name="password" type="password" required autocomplete="current-password" />
        </label>
        <p>
          <button class="button main" disabled={isWaiting.value}>
            Log in
          </button>
        </p>
      </form>
    </main>
  )
}
