/** A button that makes a change after a confirmation dialog. */
import { useSignal } from '@preact/signals'
import type { ComponentChildren, VNode } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { Permission } from '../../src/api-types.ts'
import { denialReason } from '../state/overview.ts'
import { restoreFocus } from './focus.ts'

interface ActionProps {
  readonly label: string
  /** CSS classes. */
  readonly kind?: string
  readonly title: string
  /** Default: `write`. */
  readonly permission?: Permission | undefined
  /** The dialog's explanation and input fields. */
  readonly children: ComponentChildren
  /** The user must type this text, because the change cannot be undone. */
  readonly typed?: string
  /** Rejects with the reason if the change is not possible. */
  readonly run: (fields: FormData) => Promise<void>
}

export function Action(props: ActionProps): VNode {
  const isOpen = useSignal(false)
  const button = useRef<HTMLButtonElement>(null)
  const denial = denialReason(props.permission ?? 'write')
  return (
    <>
      <button
        class={`button ${props.kind ?? ''}`}
        type="button"
        ref={button}
        disabled={denial !== null}
        title={denial ?? undefined}
        onClick={() => {
          isOpen.value = true
        }}
      >
        {props.label}
      </button>
      {isOpen.value && (
        <ConfirmDialog
          {...props}
          opener={button}
          close={() => {
            isOpen.value = false
          }}
        />
      )}
    </>
  )
}

interface ActionLinkProps extends Pick<ActionProps, 'kind' | 'permission'> {
  readonly href: string
  readonly children: ComponentChildren
}

/** A link to a page that makes a change. */
export function ActionLink({ href, kind = '', permission = 'write', children }: ActionLinkProps): VNode {
  const denial = denialReason(permission)
  return denial === null ? (
    <a class={`button ${kind}`} href={href}>
      {children}
    </a>
  ) : (
    <button class={`button ${kind}`} type="button" disabled title={denial}>
      {children}
    </button>
  )
}

interface ConfirmDialogProps extends ActionProps {
  readonly opener: { readonly current: HTMLElement | null }
  readonly close: () => void
}

function ConfirmDialog({ label, title, children, typed, run, opener, close }: ConfirmDialogProps): VNode {
  const dialog = useRef<HTMLDialogElement>(null)
  const error = useSignal<string | null>(null)
  const isBusy = useSignal(false)
  const isTyped = useSignal(typed === undefined)
  // A passive effect would run too late, and the first keystrokes would go to the page.
  useLayoutEffect(() => {
    dialog.current!.showModal()
    return () => restoreFocus(() => opener.current)
  }, [])
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    isBusy.value = true
    error.value = null
    try {
      await run(new FormData(event.currentTarget as HTMLFormElement))
      close()
    } catch (failure) {
      error.value = (failure as Error).message
    }
    isBusy.value = false
  }
  return (
    <dialog class="question" ref={dialog} onClose={close} aria-label={title}>
      <form onSubmit={(event) => void submit(event)}>
        <h2>{title}</h2>
        {children}
        {typed !== undefined && (
          <label class="line">
            <span>
              Type <b>{typed}</b> to confirm
            </span>
            <input
              class="field"
              autocomplete="off"
              spellcheck={false}
              onInput={({ currentTarget }) => {
                isTyped.value = currentTarget.value === typed
              }}
            />
          </label>
        )}
        {error.value !== null && (
          <p class="bad-text" role="alert">
            {error.value}
          </p>
        )}
        <p class="bar">
          <button class={`button ${typed === undefined ? 'main' : 'danger'}`} disabled={isBusy.value || !isTyped.value}>
            {label}
          </button>
          <button class="button quiet" type="button" onClick={close}>
            Cancel
          </button>
        </p>
      </form>
    </dialog>
  )
}
