/** Shows the plan for one or several changes, and executes exactly that plan when the user confirms it. */
import { type Signal, useSignal } from '@preact/signals'
import type { ComponentChildren, VNode } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { formatCount } from '../format.ts'
import { describeChange } from '../screens/settings/units.ts'
import { type PlannedChange, useSubmit } from '../state/change.ts'
import { restoreFocus } from './focus.ts'

/** Concurrent changes share one refresh of the console's snapshot. */
const CONCURRENCY = 4
const DEBOUNCE_MS = 200

/** Returns null while the fields ask for no change. Rejects with the reason why the change is impossible. */
export type Planner = (fields: FormData) => Promise<PlannedChange> | null

/** Has one of `run`, `plan` and `bulk`. */
export interface Confirmation {
  readonly label: string
  readonly title: string
  /** The dialog's explanation and input fields. */
  readonly children?: ComponentChildren
  /** For a change that the dialog's text and fields describe completely. Rejects with the reason for a failure. */
  readonly run?: (fields: FormData) => Promise<unknown>
  /** With `run`: the user must type this text, because the change cannot be undone. */
  readonly typed?: string
  /** For a change whose effect depends on the state of the cluster. */
  readonly plan?: Planner
  /** `noun` is singular, such as `topic`. */
  readonly bulk?: { readonly noun: string; readonly targets: readonly Target[] }
  /** Called when a single change has succeeded. */
  readonly done?: () => void
}

interface Target {
  readonly name: string
  readonly plan: Planner
}

interface Item {
  readonly name: string
  /** Absent while the preview is loading. A string is the reason why there is no change. */
  readonly change?: PlannedChange | string | null
  readonly outcome?: { readonly failure: string | null }
}

async function forEachIndex(count: number, signal: AbortSignal, work: (index: number) => Promise<void>): Promise<void> {
  let next = 0
  const worker = async (): Promise<void> => {
    while (next < count && !signal.aborted) await work(next++)
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, worker))
}

/** The returned function discards the preview at once, and loads a new one when the input has paused. */
function usePreview(targets: readonly Target[], form: () => HTMLFormElement): [Signal<readonly Item[]>, () => void] {
  const items = useSignal<readonly Item[]>(targets)
  const current = useRef<AbortController | null>(null)
  const refresh = (delayMs = DEBOUNCE_MS): void => {
    current.current?.abort()
    const { signal } = (current.current = new AbortController())
    items.value = targets
    const preview = async (index: number): Promise<void> => {
      const { name, plan } = targets[index]!
      const planned = async () => (form().checkValidity() ? await plan(new FormData(form())) : null)
      const change = await planned().catch(({ message }: Error) => message)
      if (!signal.aborted) items.value = items.value.with(index, { name, change })
    }
    setTimeout(() => void forEachIndex(targets.length, signal, preview), delayMs)
  }
  useLayoutEffect(() => {
    refresh(0)
    return () => current.current!.abort()
  }, [])
  return [items, refresh]
}

const planOf = ({ change }: Item): PlannedChange | null => (typeof change === 'object' ? change : null)

interface DialogProps extends Confirmation {
  readonly opener: { readonly current: HTMLElement | null }
  readonly close: () => void
}

/** A bulk change is confirmed with the number of its changes. */
function confirmationOf(items: readonly Item[], isBulk: boolean): string | null {
  const changes = items.flatMap((item) => planOf(item) ?? [])
  const name = changes.find(({ confirmation }) => confirmation)?.confirmation ?? null
  return isBulk && name !== null ? String(changes.length) : name
}

export function ConfirmDialog(props: DialogProps): VNode {
  // The page keeps changing behind the dialog, which stays with the subjects that it was opened for.
  const [{ title, plan, bulk }] = useState(props)
  const { label, children, run, done, opener, close } = props
  const dialog = useRef<HTMLDialogElement>(null)
  const [closed] = useState(() => new AbortController())
  const targets = bulk?.targets ?? (plan === undefined ? [] : [{ name: '', plan }])
  const [items, refresh] = usePreview(targets, () => dialog.current!.querySelector('form')!)
  const progress = useSignal('')
  // A passive effect would run too late, and the first keystrokes would go to the page.
  useLayoutEffect(() => {
    dialog.current!.showModal()
    return () => {
      closed.abort()
      restoreFocus(() => opener.current)
    }
  }, [])
  const execute = (change: PlannedChange) => change.run(closed.signal, (text) => (progress.value = text))
  const { submit, isBusy, error } = useSubmit(async (fields) => {
    if (bulk !== undefined) return await executeAll(items, closed.signal, execute)
    await (run?.(fields) ?? execute(planOf(items.value[0]!)!)).catch((failure: unknown) => {
      refresh()
      throw failure
    })
    close()
    done?.()
  })
  const isPlanned = items.value.every(({ change }) => change !== undefined) && items.value.some(planOf)
  const hasStarted = isBusy || items.value.some(({ outcome }) => outcome)
  return (
    <dialog class={bulk ? 'question bulk' : 'question'} ref={dialog} onClose={close} aria-label={title}>
      <form onSubmit={submit}>
        <h2>{title}</h2>
        <fieldset disabled={run === undefined && hasStarted} onInput={() => refresh()}>
          {children}
        </fieldset>
        {bulk && <ItemList items={items.value} />}
        {plan && <div role="status">{items.value.map(renderPlan)}</div>}
        {progress.value !== '' && <p role="status">{progress.value}</p>}
        {error.value !== null && (
          <p class="bad-text" role="alert">
            {error.value}
          </p>
        )}
        {bulk && hasStarted ? (
          <Outcomes items={items.value} label={isBusy ? 'Stop' : 'Close'} close={close} />
        ) : (
          <Buttons
            label={label}
            typed={isPlanned ? confirmationOf(items.value, bulk !== undefined) : props.typed}
            noun={bulk?.noun}
            isEnabled={!isBusy && (run !== undefined || isPlanned)}
            close={close}
          />
        )}
      </form>
    </dialog>
  )
}

interface ButtonsProps extends Pick<DialogProps, 'label' | 'close'> {
  readonly typed: string | null | undefined
  readonly noun: string | undefined
  readonly isEnabled: boolean
}

function Buttons({ label, typed, noun, isEnabled, close }: ButtonsProps): VNode {
  const entered = useSignal('')
  const field = useRef<HTMLInputElement>(null)
  // `typed` is absent between two plans, so what was typed for one does not confirm the next.
  useLayoutEffect(() => {
    entered.value = ''
    if (document.activeElement?.closest('fieldset') === null) field.current?.focus()
  }, [typed])
  return (
    <>
      {typed && (
        <label class="line">
          <span>
            Type <b>{typed}</b>
            {noun && `, the number of affected ${noun}s,`} to confirm
          </span>
          <input
            class="field"
            ref={field}
            autocomplete="off"
            spellcheck={false}
            onInput={({ currentTarget }) => (entered.value = currentTarget.value)}
          />
        </label>
      )}
      <p class="bar">
        <button class={`button ${typed ? 'danger' : 'main'}`} disabled={!isEnabled || entered.value !== (typed ?? '')}>
          {label}
        </button>
        <button class="button quiet" type="button" onClick={close}>
          Cancel
        </button>
      </p>
    </>
  )
}

function Outcomes({ items, label, close }: Pick<DialogProps, 'label' | 'close'> & { items: readonly Item[] }): VNode {
  const outcomes = items.flatMap(({ outcome }) => outcome ?? [])
  const failed = outcomes.filter(({ failure }) => failure !== null).length
  return (
    <p class="bar">
      <button class="button" type="button" onClick={close}>
        {label}
      </button>
      <span role="status" class={failed === 0 ? '' : 'bad-text'}>
        {formatCount(outcomes.length - failed)} of {formatCount(items.filter(planOf).length)} done
        {failed > 0 && `, ${formatCount(failed)} failed`}.
      </span>
    </p>
  )
}

/** The changes are not atomic, so each item gets its own outcome. */
function executeAll(
  items: Signal<readonly Item[]>,
  signal: AbortSignal,
  execute: (change: PlannedChange) => Promise<unknown>,
): Promise<void> {
  return forEachIndex(items.value.length, signal, async (index) => {
    const item = items.value[index]!
    const change = planOf(item)
    if (change === null) return
    const failure = await execute(change).then(
      () => null,
      ({ message }: Error) => message,
    )
    items.value = items.value.with(index, { ...item, outcome: { failure } })
  })
}

function renderPlan({ name, change }: Item): VNode[] {
  const line = (kind: string) => (text: string) => <p class={kind}>{text}</p>
  if (change === null) return []
  if (change === undefined) return [line('soft')('Previewing …')]
  if (typeof change === 'string') return [line('warn-text')(name === '' ? change : `Left out: ${change}`)]
  const { settings = [], effects = [], warnings = [] } = change
  return [...[...settings.map(describeChange), ...effects].map(line('')), ...warnings.map(line('warn-text'))]
}

function ItemList({ items }: { readonly items: readonly Item[] }): VNode {
  return (
    <ul class="effects" aria-label="Preview" tabIndex={0}>
      {items.map((item) => (
        <li key={item.name}>
          <span class="name">{item.name}</span>
          <div class={item.outcome?.failure ? 'bad-text' : ''}>
            {item.outcome === undefined ? renderPlan(item) : (item.outcome.failure ?? 'Done')}
          </div>
        </li>
      ))}
    </ul>
  )
}
