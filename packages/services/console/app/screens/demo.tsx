/** The demo: a small shop, so that every page has something to show. */
import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { Action } from '../components/action.tsx'
import { callApi } from '../state/api.ts'
import { denialReason, overview } from '../state/overview.ts'

interface StartButtonProps {
  readonly label: string
  readonly kind: string
}

function StartButton({ label, kind }: StartButtonProps): VNode {
  const isBusy = useSignal(false)
  const error = useSignal('')
  const run = async (): Promise<void> => {
    isBusy.value = true
    error.value = ''
    try {
      await callApi('/api/demo', { method: 'POST', body: {} })
    } catch (failure) {
      error.value = (failure as Error).message
    }
    isBusy.value = false
  }
  return (
    <>
      <button
        class={`button ${kind}`}
        type="button"
        disabled={isBusy.value || denialReason('write') !== null}
        onClick={() => void run()}
      >
        {label}
      </button>
      {error.value !== '' && (
        <span class="bad-text" role="alert">
          {error.value}
        </span>
      )}
    </>
  )
}

export function StartDemo(): VNode {
  return <StartButton label="Start the demo" kind="main" />
}

/** The palette links here. A stray keystroke must not create topics, so only the button starts the demo. */
export function DemoPage(): VNode {
  return (
    <>
      <div class="head">
        <h1>Demo</h1>
      </div>
      <p class="facts">
        A sample shop produces to and consumes from topics prefixed with “demo-”. It does not touch other topics.
      </p>
      {overview.value.data?.isDemoRunning === true ? <DemoRunningBanner /> : <OfferDemo />}
    </>
  )
}

export function OfferDemo(): VNode {
  return (
    <p class="bar demo">
      <span class="soft">Explore the console with sample data from a demo shop.</span>
      <StartButton label="Start the demo" kind="small" />
    </p>
  )
}

export function DemoRunningBanner(): VNode {
  const stop = async (): Promise<void> => {
    await callApi('/api/demo', { method: 'DELETE', body: {} })
  }
  return (
    <div class="bar demo">
      <span class="soft">The demo shop is running. Its topics and groups begin with “demo-”.</span>
      <Action label="Stop and delete it" kind="small" title="Stop and delete the demo" run={stop}>
        <p>
          This deletes the demo's groups and the topics demo-orders, demo-payments, demo-payments-dlq and
          demo-shipments. If the demo created demo-reviews, that topic and its schema are also deleted. Any records you
          wrote to these topics will be lost.
        </p>
      </Action>
    </div>
  )
}
