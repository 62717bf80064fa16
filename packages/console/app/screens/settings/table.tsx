/** The settings of a topic or broker, with their origin. A click on a value changes it. */
import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { useEffect } from 'preact/hooks'
import type { Setting, Settings } from '../../src/api-types.ts'
import { bytes, duration, UNKNOWN } from '../format.ts'
import { Action } from '../parts/action.tsx'
import { Filter, filterOfPage } from '../parts/filter.tsx'
import { Failure } from '../parts/notice.tsx'
import { type Column, Table } from '../parts/table.tsx'
import { call } from '../state/api.ts'
import { query, withQuery } from '../state/route.ts'

const ORIGINS: Readonly<Record<string, string>> = {
  topic: 'this topic',
  connector: 'this connector',
  'dynamic-broker': 'this broker, changed while it ran',
  'dynamic-default-broker': 'all brokers, changed while they ran',
  'static-broker': 'server.properties',
  default: 'default',
}

function isChanged({ origin }: Setting): boolean {
  return origin !== 'default'
}

/** `path` is the address of the settings in the API. */
export function SettingsTable({ path }: { readonly path: string }): VNode {
  const settings = useSignal<Settings | null>(null)
  const error = useSignal<string | null>(null)
  useEffect(() => {
    call<Settings>(path).then(
      (found) => {
        settings.value = found
      },
      (failure: Error) => {
        error.value = failure.message
      },
    )
  }, [path])
  const change = async (body: object): Promise<void> => {
    settings.value = await call<Settings>(path, { method: 'PATCH', body })
  }
  const all = settings.value?.entries ?? null
  const onlyChanged = query('show') === 'changed'
  const isWanted = filterOfPage()
  const shown = all?.filter((one) => (!onlyChanged || isChanged(one)) && isWanted(one.name)) ?? null
  if (error.value !== null) return <Failure text={error.value} />
  return (
    <>
      <div class="bar tools">
        <Filter placeholder="Filter by name" />
        <nav class="choice" aria-label="Which settings">
          <a href={withQuery({ show: '' })} aria-current={onlyChanged ? undefined : 'true'}>
            All <span>{all?.length}</span>
          </a>
          <a href={withQuery({ show: 'changed' })} aria-current={onlyChanged ? 'true' : undefined}>
            Changed <span>{all?.filter(isChanged).length}</span>
          </a>
        </nav>
      </div>
      <Table label="Settings" kind="settings" columns={columns(change)} rows={shown} keyOf={({ name }) => name} />
      {shown?.length === 0 && (
        <p class="more">{onlyChanged ? 'Every setting has its default.' : 'No setting has this name.'}</p>
      )}
    </>
  )
}

const columns = (change: (body: object) => Promise<void>): readonly Column<Setting>[] => [
  { id: 'name', head: 'Name', cell: ({ name, explanation }) => <code title={explanation ?? ''}>{name}</code> },
  { id: 'value', head: 'Value', kind: 'value', cell: (setting) => <Value setting={setting} /> },
  {
    id: 'origin',
    head: 'Comes from',
    kind: 'soft wide',
    cell: (one) => <span class={isChanged(one) ? 'name' : ''}>{ORIGINS[one.origin] ?? one.origin}</span>,
  },
  {
    id: 'change',
    head: <span class="hidden">Change</span>,
    kind: 'n',
    cell: (one) => <Change of={one} run={change} />,
  },
]

function Value({ setting: { name, value, isSecret } }: { readonly setting: Setting }): VNode {
  if (isSecret) return <span class="dim">secret</span>
  if (value === null || value === '') return <span class="dim">{UNKNOWN}</span>
  const people = inWords(name, value)
  return (
    <span title={value}>
      <code>{value}</code>
      {people !== null && <small>{people}</small>}
    </span>
  )
}

/** `604800000` in a setting that ends with `.ms` is `7 days`. */
function inWords(name: string, value: string): string | null {
  const number = Number(value)
  if (!/^\d+$/.test(value) || number < 1000) return null
  if (number > Number.MAX_SAFE_INTEGER) return 'no limit'
  if (name.endsWith('.ms')) return duration(number)
  return name.endsWith('.bytes') ? bytes(value) : null
}

interface ChangeProps {
  readonly of: Setting
  readonly run: (body: object) => Promise<void>
}

function Change({ of: setting, run }: ChangeProps): VNode | null {
  const { name, value, origin, isReadOnly, isSecret, explanation } = setting
  if (isReadOnly) return <span class="dim wide">{origin === 'connector' ? 'fixed' : 'needs a restart'}</span>
  const save = async (fields: FormData): Promise<void> => {
    const next = fields.get('value') as string
    await run(fields.has('reset') ? { reset: [name] } : { set: { [name]: next } })
  }
  return (
    <Action label="Change" kind="quiet small" title={name} run={save}>
      {explanation !== null && <p>{explanation}</p>}
      <label class="line">
        New value
        <input class="field data" name="value" autocomplete="off" defaultValue={isSecret ? '' : (value ?? '')} />
      </label>
      {isChanged(setting) && (
        <label class="check">
          <input type="checkbox" name="reset" /> Go back to the default
        </label>
      )}
    </Action>
  )
}
