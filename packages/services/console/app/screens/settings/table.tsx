/** The settings of a topic, group or broker, with their origin. A click on a value changes it. */
import type { VNode } from 'preact'
import type { Permission, Setting, Settings } from '../../../src/api-types.ts'
import { Action } from '../../components/action.tsx'
import { ChoiceLinks } from '../../components/choice.tsx'
import { FilterInput, pageFilter } from '../../components/filter.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { UNKNOWN } from '../../format.ts'
import { type PlannedChange, previewChange } from '../../state/change.ts'
import { useLive } from '../../state/live.ts'
import { queryParam } from '../../state/route.ts'
import { categoryOf, groupByCategory } from './categories.ts'
import { EditConfiguration } from './configuration.tsx'
import { isChanged, originOf } from './origin.ts'
import { formatWithUnit, parseWithUnit, unitsHint } from './units.ts'

interface SettingsProps {
  /** The API path. */
  readonly path: string
  /** Groups the rows by category, which works only for Kafka's own configs. */
  readonly hasCategories?: boolean
  /** Shows only the configs whose names match. */
  readonly nameFilter?: RegExp
}

export function SettingsTable({ path, hasCategories = false, nameFilter }: SettingsProps): VNode {
  // A worker describes a connector's settings by validating them, which may connect to its database.
  const { data, error } = useLive<Settings>(path, path.startsWith('/api/connectors/') ? 'after changes' : 'often')
  const permission = /^\/api\/(?:topics|groups)\//.test(path) ? 'write' : 'administer'
  const change = (body: object): Promise<PlannedChange> => previewChange(path, { method: 'PATCH', body })
  const all = data && data.entries.filter(({ name }) => nameFilter?.test(name) ?? true)
  const onlyChanged = queryParam('show') === 'changed'
  const isSelected = pageFilter()
  const shown =
    all &&
    all.filter(
      (setting) =>
        (!onlyChanged || isChanged(setting)) && isSelected(setting.name, hasCategories ? categoryOf(setting.name) : ''),
    )
  if (error !== null && data === null) return <FailureNotice text={error} />
  return (
    <>
      {error !== null && <FailureNotice text={error} />}
      {all
        ?.filter(({ warning }) => warning !== undefined)
        .map(({ name, warning }) => (
          <div key={name} class="notice" role="status">
            <span class="is warn">No effect</span>
            <p>{warning}</p>
          </div>
        ))}
      <div class="bar tools">
        <FilterInput placeholder="Filter by name" />
        <ChoiceLinks
          label="Settings to show"
          name="show"
          options={[
            { id: '', label: 'All', amount: all && all.length },
            { id: 'changed', label: 'Changed', amount: all && all.filter(isChanged).length },
          ]}
        />
        {all?.some(({ origin }) => origin === 'connector') && <EditConfiguration settings={all} preview={change} />}
      </div>
      {(hasCategories && shown !== null ? groupByCategory(shown) : [['Name', shown] as const]).map(([area, rows]) => (
        <Table
          key={area}
          label={hasCategories ? `Settings: ${area}` : 'Settings'}
          kind="settings"
          columns={columns(area, change, permission)}
          rows={rows}
          keyOf={({ name }) => name}
        />
      ))}
      {shown?.length === 0 && (
        <p class="more">
          {onlyChanged && queryParam('filter') === ''
            ? 'All settings use their defaults.'
            : 'No setting matches the filter.'}
        </p>
      )}
    </>
  )
}

const columns = (area: string, change: ChangeProps['preview'], permission: Permission): readonly Column<Setting>[] => [
  { id: 'name', head: area, cell: (setting) => <Name setting={setting} /> },
  { id: 'value', head: 'Value', kind: 'value', cell: (setting) => <Value setting={setting} /> },
  {
    id: 'origin',
    head: 'Source',
    kind: 'soft wide',
    cell: (setting) => <span class={isChanged(setting) ? 'name' : ''}>{originOf(setting)}</span>,
  },
  {
    id: 'change',
    head: <span class="hidden">Change</span>,
    kind: 'n',
    cell: (setting) => <SettingChange of={setting} preview={change} permission={permission} />,
  },
]

/** A phone has no room for the column with the origin. */
function Name({ setting }: { readonly setting: Setting }): VNode {
  return (
    <>
      <code title={setting.explanation ?? ''}>{setting.name}</code>
      {isChanged(setting) && <small class="origin">{originOf(setting)}</small>}
    </>
  )
}

function Value({ setting: { name, value, isSecret } }: { readonly setting: Setting }): VNode {
  if (isSecret) return <span class="dim">secret</span>
  if (value === null || value === '') return <span class="dim">{UNKNOWN}</span>
  const humanReadable = formatWithUnit(name, value)
  return (
    <span title={value}>
      <code>{value}</code>
      {humanReadable !== null && <small>{humanReadable}</small>}
    </span>
  )
}

const SECRET_FIELD = { type: 'password', autocomplete: 'new-password', placeholder: 'Unchanged' } as const

interface ChangeProps {
  readonly of: Setting
  readonly permission: Permission
  readonly preview: (body: object) => Promise<PlannedChange>
}

function SettingChange({ of: setting, preview, permission }: ChangeProps): VNode | null {
  const { name, value, origin, isReadOnly, isSecret, explanation } = setting
  if (isReadOnly) return <span class="dim wide">{origin === 'connector' ? 'fixed' : 'needs a restart'}</span>
  // A text field drops line breaks.
  const shown = isSecret ? '' : (value ?? '').replaceAll(/[\r\n]/g, '')
  const plan = (fields: FormData): Promise<PlannedChange> | null => {
    const next = fields.get('value') as string
    if (fields.has('reset')) return preview({ reset: [name] })
    return next === shown ? null : preview({ set: { [name]: parseWithUnit(name, next) } })
  }
  return (
    <Action label="Change" kind="quiet small" title={name} permission={permission} plan={plan}>
      {explanation !== null && <p>{explanation}</p>}
      <label class="line">
        New value
        <input
          class="field data"
          name="value"
          defaultValue={shown}
          {...(isSecret ? SECRET_FIELD : { autocomplete: 'off' })}
        />
        {unitsHint(name) !== null && <span class="soft">{unitsHint(name)}</span>}
      </label>
      {isChanged(setting) && (
        <label class="check">
          <input type="checkbox" name="reset" /> Reset to the default
        </label>
      )}
    </Action>
  )
}
