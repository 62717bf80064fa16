/** Previews changes, and submits each of them once. */
import { type Signal, useSignal } from '@preact/signals'
import type { Plan } from '../../src/plan-types.ts'
import { type CallOptions, callApi, sendRequest } from './api.ts'

/** A plan, with the request that executes it. No later input can reach that request. */
export interface PlannedChange extends Partial<Omit<Plan, 'token'>> {
  readonly run: (signal: AbortSignal, showProgress: (text: string) => void) => Promise<unknown>
}

/** Rejects with the reason if nothing would change. `send` replaces the call that confirms the plan. */
export async function previewChange(
  path: string,
  { method, body }: Required<Pick<CallOptions, 'method' | 'body'>>,
  send?: (request: CallOptions, ...context: Parameters<PlannedChange['run']>) => Promise<unknown>,
): Promise<PlannedChange> {
  const response = await sendRequest(`${path}${path.includes('?') ? '&' : '?'}preview=1`, { method, body })
  const plan = (await response.json()) as Plan
  if (plan.token === null) throw new Error(plan.warnings.join(' '))
  const request = { method, body: { ...body, plan: plan.token } }
  return { ...plan, run: (...context) => send?.(request, ...context) ?? callApi(path, request) }
}

export function previewDeletion(path: string, body: object = {}): () => Promise<PlannedChange> {
  return () => previewChange(path, { method: 'DELETE', body })
}

export interface Submission {
  readonly submit: (event: SubmitEvent) => void
  readonly isBusy: boolean
  readonly error: Signal<string | null>
}

/** Handles a form that makes a change. It ignores submissions while one is in progress. */
export function useSubmit(run: (fields: FormData) => Promise<void>): Submission {
  const isBusy = useSignal(false)
  const error = useSignal<string | null>(null)
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    if (isBusy.value) return
    isBusy.value = true
    error.value = null
    void run(new FormData(event.currentTarget as HTMLFormElement))
      .catch(({ message }: Error) => (error.value = message))
      .finally(() => (isBusy.value = false))
  }
  return { submit, isBusy: isBusy.value, error }
}

/** A change can finish before the second click of a double click, or before a held Enter key repeats. */
export function ignoreRepeatedInput(): void {
  const ignore = (event: Event, selector: string): void => {
    if ((event.target as Element).closest(selector) === null) return
    event.preventDefault()
    event.stopPropagation()
  }
  addEventListener('click', (event) => event.detail > 1 && ignore(event, 'button.main, button.danger'), true)
  addEventListener(
    'keydown',
    (event) =>
      event.repeat && event.key === 'Enter' && ignore(event, event.ctrlKey || event.metaKey ? '*' : 'input, button'),
    true,
  )
}
