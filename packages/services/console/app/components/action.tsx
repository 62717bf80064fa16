/** A button that makes a change after a confirmation dialog. */
import { useSignal } from '@preact/signals'
import type { ComponentChildren, VNode } from 'preact'
import { useRef } from 'preact/hooks'
import type { Permission } from '../../src/api-types.ts'
import { plural } from '../format.ts'
import { denialReason } from '../state/overview.ts'
import { type Confirmation, ConfirmDialog, type Planner } from './confirm-dialog.tsx'

/** A larger change is better made with the command line, where a list can be reviewed and kept. */
const MAX_ITEMS = 500

interface ActionProps extends Confirmation {
  /** CSS classes. */
  readonly kind?: string
  /** Default: `write`. */
  readonly permission?: Permission | undefined
}

export function Action(props: ActionProps): VNode {
  const { permission = 'write', bulk } = props
  const isOpen = useSignal(false)
  const button = useRef<HTMLButtonElement>(null)
  const tooMany = bulk && bulk.targets.length > MAX_ITEMS ? `Select at most ${plural(MAX_ITEMS, bulk.noun)}` : null
  const denial = denialReason(permission) ?? tooMany
  return (
    <>
      <button
        class={`button ${props.kind ?? ''}`}
        type="button"
        ref={button}
        disabled={denial !== null}
        title={denial ?? undefined}
        onClick={() => (isOpen.value = true)}
      >
        {props.label}
      </button>
      {isOpen.value && <ConfirmDialog {...props} close={() => (isOpen.value = false)} opener={button} />}
    </>
  )
}

interface BulkActionProps<T> extends Pick<Confirmation, 'label' | 'children'> {
  /** Singular, such as `topic`. */
  readonly noun: string
  readonly rows: readonly T[]
  readonly nameOf: (row: T) => string
  readonly plan: (row: T, fields: FormData) => ReturnType<Planner>
}

/** Applies one change to several topics or groups. */
export function BulkAction<T>({ noun, rows, nameOf, plan, ...action }: BulkActionProps<T>): VNode {
  const targets = rows.map((row) => ({ name: nameOf(row), plan: (fields: FormData) => plan(row, fields) }))
  return <Action {...action} title={`${action.label}: ${plural(rows.length, noun)}`} bulk={{ noun, targets }} />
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
