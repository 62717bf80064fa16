/** Applies one change to several topics or groups. It previews each effect, and then reports each outcome. */
import { type Signal, useSignal } from '@preact/signals'
import type { ComponentChildren, VNode } from 'preact'
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks'
import { formatCount, plural } from '../format.ts'
import { denialReason } from '../state/overview.ts'

/** A larger change is better made with the command line, where a list can be reviewed and kept. */
const MAX_ITEMS = 500
/** Concurrent changes share one refresh of the console's snapshot. */
const CONCURRENCY = 4

export interface PlannedChange {
  readonly effect: string
  /** Absent if the item is left out. `effect` then gives the reason. */
  readonly run?: () => Promise<unknown>
}

interface Item {
  readonly name: string
  /** null while the preview is loading. */
  readonly change: PlannedChange | null
  readonly outcome?: { readonly failure: string | null }
}

interface BulkActionProps<T> {
  readonly label: string
  /** Singular, such as `topic`. */
  readonly noun: string
  readonly rows: readonly T[]
  readonly nameOf: (row: T) => string
  /** Rejects with the reason why the change is impossible. */
  readonly plan: (row: T) => PlannedChange | Promise<PlannedChange>
  /** The preview is repeated whenever this changes. null while the fields in `children` are incomplete. */
  readonly planKey?: string | null
  /** The user must type the number of items, because the change cannot be undone. */
  readonly isDestructive?: boolean
  readonly children: ComponentChildren
}

export function BulkAction<T>(props: BulkActionProps<T>): VNode {
  // The list keeps changing while the dialog is open, so the dialog gets the rows of this moment.
  const opened = useSignal<readonly T[] | null>(null)
  const tooMany = props.rows.length > MAX_ITEMS ? `Select at most ${plural(MAX_ITEMS, props.noun)}` : null
  const denial = denialReason('write') ?? tooMany
  return (
    <>
      <button
        class="button"
        type="button"
        disabled={denial !== null}
        title={denial ?? undefined}
        onClick={() => (opened.value = props.rows)}
      >
        {props.label}
      </button>
      {opened.value !== null && <BulkDialog {...props} rows={opened.value} close={() => (opened.value = null)} />}
    </>
  )
}

async function forEachIndex(count: number, signal: AbortSignal, work: (index: number) => Promise<void>): Promise<void> {
  let next = 0
  const worker = async (): Promise<void> => {
    while (next < count && !signal.aborted) await work(next++)
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, worker))
}

function usePreview<T>({ rows, nameOf, plan, planKey }: BulkActionProps<T>): Signal<readonly Item[]> {
  const blank = (): Item[] => rows.map((row) => ({ name: nameOf(row), change: null }))
  const items = useSignal<readonly Item[]>(blank())
  // A layout effect, so that no frame offers to run the changes of the previous preview.
  useLayoutEffect(() => {
    const controller = new AbortController()
    items.value = blank()
    void forEachIndex(planKey === null ? 0 : rows.length, controller.signal, async (index) => {
      const change = await (async () => plan(rows[index]!))().catch(({ message }: Error) => ({ effect: message }))
      if (!controller.signal.aborted) items.value = items.value.with(index, { ...items.value[index]!, change })
    })
    return () => controller.abort()
  }, [planKey])
  return items
}

function BulkDialog<T>(props: BulkActionProps<T> & { readonly close: () => void }): VNode {
  const { label, noun, isDestructive = false, children, close } = props
  const dialog = useRef<HTMLDialogElement>(null)
  const closed = useRef(new AbortController())
  const items = usePreview(props)
  const phase = useSignal<'preview' | 'running' | 'done'>('preview')
  const typed = useSignal('')
  useLayoutEffect(() => dialog.current!.showModal(), [])
  useEffect(() => () => closed.current.abort(), [])
  const count = items.value.filter(({ change }) => change?.run !== undefined).length
  const isPlanned = items.value.every(({ change }) => change !== null)
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    phase.value = 'running'
    await forEachIndex(items.value.length, closed.current.signal, async (index) => {
      const item = items.value[index]!
      const failure = await item.change!.run?.().then(
        () => null,
        ({ message }: Error) => message,
      )
      if (failure !== undefined) items.value = items.value.with(index, { ...item, outcome: { failure } })
    })
    phase.value = 'done'
  }
  const title = `${label}: ${plural(items.value.length, noun)}`
  return (
    <dialog class="question bulk" ref={dialog} onClose={close} aria-label={title}>
      <form onSubmit={(event) => void submit(event)}>
        <h2>{title}</h2>
        <fieldset disabled={phase.value !== 'preview'}>{children}</fieldset>
        <ItemList items={items.value} />
        {phase.value === 'preview' && isDestructive && isPlanned && count > 0 && (
          <label class="line">
            <span>
              Type <b>{count}</b>, the number of affected {noun}s, to confirm
            </span>
            <input
              class="field"
              autocomplete="off"
              onInput={({ currentTarget }) => (typed.value = currentTarget.value)}
            />
          </label>
        )}
        {phase.value !== 'preview' && <Progress items={items.value} count={count} />}
        <p class="bar">
          {phase.value === 'preview' && (
            <button
              class={`button ${isDestructive ? 'danger' : 'main'}`}
              disabled={!isPlanned || count === 0 || (isDestructive && typed.value !== String(count))}
            >
              {label}
            </button>
          )}
          <button class="button quiet" type="button" onClick={close}>
            {{ preview: 'Cancel', running: 'Stop', done: 'Close' }[phase.value]}
          </button>
        </p>
      </form>
    </dialog>
  )
}

function ItemList({ items }: { readonly items: readonly Item[] }): VNode {
  return (
    <ul class="effects" aria-label="Preview" tabIndex={0}>
      {items.map(({ name, change, outcome }) => (
        <li key={name}>
          <span class="name">{name}</span>
          {outcome !== undefined ? (
            <span class={outcome.failure === null ? '' : 'bad-text'}>{outcome.failure ?? 'Done'}</span>
          ) : change === null || change.run !== undefined ? (
            <span class="soft">{change?.effect ?? '…'}</span>
          ) : (
            <span class="warn-text">Left out: {change.effect}</span>
          )}
        </li>
      ))}
    </ul>
  )
}

function Progress({ items, count }: { readonly items: readonly Item[]; readonly count: number }): VNode {
  const outcomes = items.flatMap(({ outcome }) => outcome ?? [])
  const failed = outcomes.filter(({ failure }) => failure !== null).length
  return (
    <p role="status" class={failed === 0 ? '' : 'bad-text'}>
      {formatCount(outcomes.length - failed)} of {formatCount(count)} done
      {failed > 0 && `, ${formatCount(failed)} failed`}.
    </p>
  )
}
