/** The settings of a new connector. The worker checks them while the user types. */

import { shellQuote } from '@ottla/base/escape'
import { type Signal, useComputed, useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { useEffect } from 'preact/hooks'
import type { FormField, ConnectorForm as FormState } from '../../../src/api-types.ts'
import { CopyableCommand } from '../../components/command.tsx'
import { Loading } from '../../components/loading.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { callApi, errorCodeOf } from '../../state/api.ts'
import { useSubmit } from '../../state/change.ts'
import { overview } from '../../state/overview.ts'
import { navigate } from '../../state/route.ts'
import { ConnectFailure } from './failure.tsx'
import { explanationOf } from './kinds.ts'
import { MoreSettings, parseSettings } from './more-settings.tsx'

const DEBOUNCE_MS = 300

const TEXT_INPUT_PROPS = { type: 'text', autocomplete: 'off' } as const
const SECRET_INPUT_PROPS = { type: 'password', autocomplete: 'new-password' } as const

type Values = Readonly<Record<string, string>>

interface Validation {
  /** null until the worker first responds. */
  readonly fields: Signal<readonly FormField[] | null>
  /** Fields shown outside "other settings". An invalid field stays here after it is corrected. */
  readonly seen: Signal<ReadonlySet<string>>
  /** Fields that were invalid initially and have not been edited. */
  readonly untouched: Signal<ReadonlySet<string>>
  readonly check: (signal: AbortSignal) => Promise<readonly FormField[]>
}

/** Validates `settings` on the worker whenever the user pauses typing. A failed request sets `error`. */
function useValidation(kind: string, settings: Values, error: Signal<Error | null>): Validation {
  const fields = useSignal<readonly FormField[] | null>(null)
  const seen = useSignal<ReadonlySet<string>>(new Set())
  const untouched = useSignal<ReadonlySet<string>>(new Set())
  const check = async (signal: AbortSignal): Promise<readonly FormField[]> => {
    const path = `/api/connector-kinds/${encodeURIComponent(kind)}/check`
    const response = await callApi<FormState>(path, { method: 'POST', body: { settings }, signal })
    const found = response.fields.filter((field) => field.name !== 'connector.class')
    if (signal.aborted) return found
    if (fields.value === null) untouched.value = namesOf(found.filter(({ errors }) => errors.length > 0))
    fields.value = found
    seen.value = new Set([...seen.value, ...namesOf(found.filter(isMainField))])
    return found
  }

  useEffect(() => {
    const controller = new AbortController()
    const run = (): void => {
      check(controller.signal).catch((failure: Error) => {
        if (!controller.signal.aborted) error.value = failure
      })
    }
    const timer = setTimeout(run, fields.value === null ? 0 : DEBOUNCE_MS)
    return () => {
      clearTimeout(timer)
      controller.abort()
    }
  }, [settings])

  return { fields, seen, untouched, check }
}

/** Creates the connector and opens its page, or focuses the first invalid field. */
async function createIfValid(kind: string, values: Values, fields: readonly FormField[]): Promise<void> {
  if (fields.some(({ errors }) => errors.length > 0)) {
    requestAnimationFrame(() => document.querySelector<HTMLElement>('[aria-invalid="true"]')?.focus())
    return
  }
  const { cluster, className } = parseKind(kind)
  const connector = cluster === undefined ? values['name']! : `${cluster}:${values['name']!}`
  const settings = { 'connector.class': className, ...values }
  await callApi('/api/connectors', { method: 'POST', body: { name: connector, settings } })
  navigate(`/connectors/${encodeURIComponent(connector)}`)
}

export function ConnectorForm({ kind }: { readonly kind: string }): VNode {
  const typed = useSignal<Values>({})
  /** Lines with `name=value`, for settings that have no field. */
  const lines = useSignal('')
  const values = useComputed(() => ({ ...typed.value, ...parseSettings(lines.value) }))
  const isSent = useSignal(false)
  const error = useSignal<Error | null>(null)
  const { fields, seen, untouched, check } = useValidation(kind, values.value, error)

  const { submit, error: refusal } = useSubmit(async () => {
    isSent.value = true
    error.value = null
    // The debounced validation may not have seen the last keystroke yet.
    await createIfValid(kind, values.value, await check(new AbortController().signal))
  })
  const failure = refusal.value ?? error.value?.message
  const set = (field: string, value: string): void => {
    untouched.value = new Set([...untouched.value].filter((name) => name !== field))
    const { [field]: _, ...others } = typed.value
    typed.value = value === '' ? others : { ...others, [field]: value }
  }
  const show = (field: FormField): VNode => (
    <Field
      key={field.name}
      of={field}
      value={values.value[field.name] ?? ''}
      hidesErrors={untouched.value.has(field.name) && !isSent.value}
      set={set}
    />
  )
  const isInLines = (field: FormField): boolean => Object.hasOwn(parseSettings(lines.value), field.name)
  const main = fields.value?.filter((field) => !isInLines(field) && seen.value.has(field.name)) ?? []
  const others = fields.value?.filter((field) => !isInLines(field) && !seen.value.has(field.name)) ?? []
  return (
    <>
      <Heading kind={kind} />
      {error.value !== null && fields.value === null && (
        <ConnectFailure text={error.value.message} code={errorCodeOf(error.value)} />
      )}
      {fields.value === null && <Loading error={error.value} />}
      {fields.value !== null && (
        <>
          <form class="form" noValidate onSubmit={submit}>
            {main.map(show)}
            <MoreSettings lines={lines} fields={fields.value.filter(isInLines)} />
            <details class="others">
              <summary>{others.length} other settings</summary>
              <div class="form">{others.map(show)}</div>
            </details>
            {failure !== undefined && <FailureNotice text={failure} />}
            <p class="bar">
              <button class="button main">Create connector</button>
              <a class="button quiet" href="/connectors">
                Cancel
              </a>
            </p>
          </form>
          <p class="soft">From the command line:</p>
          <CopyableCommand text={commandFor(kind, values.value, fields.value)} />
        </>
      )}
    </>
  )
}

function Heading({ kind }: { readonly kind: string }): VNode {
  const { cluster, className } = parseKind(kind)
  const name = shortClassName(className)
  return (
    <>
      <div class="head">
        <h1>Create a connector: {name}</h1>
      </div>
      <p class="facts">
        {cluster !== undefined && <span>Connect cluster: {cluster}</span>}
        {explanationOf(name) !== '' && <span>{explanationOf(name)}</span>}
        <a class="link" href="/create-connector">
          Choose another plugin
        </a>
      </p>
    </>
  )
}

function parseKind(kind: string): { cluster: string | undefined; className: string } {
  const [, cluster, className = kind] = /^([\w-]+):(.*)$/.exec(kind) ?? []
  return { cluster, className }
}

function shortClassName(kind: string): string {
  return kind.slice(kind.lastIndexOf('.') + 1).replace(/Connector$/, '')
}

function namesOf(fields: readonly FormField[]): ReadonlySet<string> {
  return new Set(fields.map(({ name }) => name))
}

function isMainField({ name, isRequired, isImportant, errors, warning }: FormField): boolean {
  return name === 'name' || isRequired || isImportant || errors.length > 0 || warning !== null
}

interface FieldProps {
  readonly of: FormField
  readonly value: string
  /** Hides validation errors until the field is edited or the form is submitted. */
  readonly hidesErrors: boolean
  readonly set: (name: string, value: string) => void
}

function Field({ of: field, value, hidesErrors, set }: FieldProps): VNode {
  const { name, type, isRequired, byDefault, explanation, errors, warning } = field
  const isEmpty = value === ''
  const problem = isEmpty && isRequired ? 'This field is required.' : stripErrorPrefix(errors[0] ?? '', name)
  const shown = errors.length > 0 && !hidesErrors ? problem : null
  const choices = type === 'boolean' ? ['true', 'false'] : field.choices
  const common = { id: name, 'aria-invalid': shown !== null, 'aria-describedby': `${name}-about` }
  return (
    <div class="line">
      <label for={name}>
        <code>{name}</code>
      </label>
      {choices.length > 0 ? (
        <select {...common} value={value} onChange={({ currentTarget }) => set(name, currentTarget.value)}>
          <option value="">{byDefault === null ? 'Choose …' : `${byDefault} (default)`}</option>
          {choices
            .filter((choice) => choice !== byDefault)
            .map((choice) => (
              <option key={choice} value={choice}>
                {choice}
              </option>
            ))}
        </select>
      ) : (
        <input
          {...common}
          class="field"
          {...(type === 'password' ? SECRET_INPUT_PROPS : TEXT_INPUT_PROPS)}
          spellcheck={false}
          placeholder={byDefault ?? ''}
          value={value}
          onInput={({ currentTarget }) => set(name, currentTarget.value)}
        />
      )}
      <span id={`${name}-about`} class="soft">
        {shown !== null && <span class="bad-text">{shown} </span>}
        {warning !== null && <span class="warn-text">{warning}</span>}
        {explanation.split('`').map((part, index) => (index % 2 === 0 ? part : <code key={index}>{part}</code>))}
      </span>
    </div>
  )
}

/** Strips `Invalid value x for configuration tasks.max: `, which is redundant below the field. */
function stripErrorPrefix(text: string, name: string): string {
  const start = `for configuration ${name}: `
  const at = text.indexOf(start)
  const short = at < 0 ? text : text.slice(at + start.length)
  return /[.!?]$/.test(short) ? short : `${short}.`
}

function commandFor(kind: string, { name = 'NAME', ...settings }: Values, fields: readonly FormField[]): string {
  const words = Object.entries(settings).map(([key, value]) => {
    const isSecret =
      /password|secret|token/i.test(key) || fields.some((field) => field.name === key && field.type === 'password')
    return `${key}=${isSecret ? 'PASSWORD' : shellQuote(value)}`
  })
  const { cluster, className } = parseKind(kind)
  return [
    `${overview.value.data?.command ?? 'ottla'} connect create ${name}`,
    ...(cluster === undefined ? [] : ['-u', cluster]),
    // The short name of Debezium's JDBC sink would resolve to Confluent's.
    `connector.class=${className.startsWith('io.debezium.connector.jdbc.') ? className : shortClassName(className)}`,
    ...words,
  ].join(' ')
}
