/** A topic's saved filters, both local and shared. */
import type { ComponentChildren, VNode } from 'preact'
import { MAX_NAME_LENGTH } from '../../../src/team/filter-limits.ts'
import type { NamedFilter, SharedFilters } from '../../../src/team-types.ts'
import { Action } from '../../components/action.tsx'
import { callApi } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'
import { denialReason } from '../../state/overview.ts'
import { queryParam, withQuery } from '../../state/route.ts'
import { ownFilters, setOwnFilters } from './own-filters.ts'

interface SavedFiltersProps {
  readonly topic: string
  /** Further actions, shown before those of the filter. */
  readonly children: ComponentChildren
}

export function SavedFilters({ topic, children }: SavedFiltersProps): VNode {
  const path = `/api/topics/${encodeURIComponent(topic)}/filters`
  const { data: shared, error } = useLive<SharedFilters>(path, 'after changes')
  const own = ownFilters(topic)
  const all = [
    ...own.map((filter) => ({ ...filter, isShared: false })),
    ...(shared?.filters ?? []).map((filter) => ({ ...filter, isShared: true })),
  ]
  const now = queryParam('filter')
  const chosen = all.find(({ filter }) => filter === now)
  const save = async (added: NamedFilter, isShared: boolean): Promise<void> => {
    // Sharing a filter removes it from the local list.
    const others = own.filter(({ filter }) => filter !== now)
    if (isShared) {
      await callApi(path, { method: 'POST', body: added })
    } else if (others.some(({ name }) => name === added.name)) {
      throw new Error(`You already have a filter named "${added.name}". Choose another name.`)
    }
    setOwnFilters(topic, isShared ? others : [...others, added])
  }
  const remove = async (): Promise<void> => {
    const { name, isShared } = chosen!
    const others = own.filter((filter) => filter.name !== name)
    if (isShared) await callApi(path, { method: 'DELETE', body: { name } })
    else setOwnFilters(topic, others)
  }
  const problem = error ?? shared?.problem ?? null
  return (
    <div class="bar saved">
      {all.length > 0 && (
        <nav class="choice" aria-label="Saved filters">
          {all.map(({ name, filter, isShared }) => (
            <a
              key={`${isShared} ${name}`}
              href={withQuery({ filter, record: '' })}
              title={filter}
              aria-current={filter === now ? 'true' : undefined}
            >
              {name} {isShared && <span>shared</span>}
            </a>
          ))}
        </nav>
      )}
      {problem !== null && <p class="dim">Could not load shared filters. {problem}</p>}
      {all.length === 0 && shared !== null && problem === null && <p class="dim">No saved filters</p>}
      <span class="end">
        {children}
        {now !== '' && chosen?.isShared !== true && (
          <SaveFilterButton filter={now} name={chosen?.name ?? null} save={save} />
        )}
        {chosen !== undefined && <DeleteFilterButton {...chosen} remove={remove} />}
      </span>
    </div>
  )
}

interface DeleteProps extends NamedFilter {
  readonly isShared: boolean
  readonly remove: () => Promise<void>
}

function DeleteFilterButton({ name, filter, isShared, remove }: DeleteProps): VNode {
  return (
    <Action
      label="Delete filter"
      permission={isShared ? 'write' : 'read'}
      kind="quiet small"
      title={`Delete the filter "${name}"`}
      run={remove}
    >
      <p class="data">{filter}</p>
      <p>
        {isShared
          ? 'The filter will be deleted for all users of this cluster.'
          : 'The filter will be deleted from this browser.'}
      </p>
    </Action>
  )
}

interface SaveProps {
  readonly filter: string
  /** null if the user has not saved the filter yet. */
  readonly name: string | null
  readonly save: (added: NamedFilter, isShared: boolean) => Promise<void>
}

function SaveFilterButton({ filter, name, save }: SaveProps): VNode {
  const run = (fields: FormData): Promise<void> =>
    save({ name: (fields.get('name') as string).trim(), filter }, fields.get('for') === 'everybody')
  return (
    <Action
      permission="read"
      label={name === null ? 'Save filter' : 'Rename or share'}
      kind="quiet small"
      title="Save this filter"
      run={run}
    >
      <p class="data">{filter}</p>
      <label class="line">
        Name
        <input
          class="field"
          name="name"
          defaultValue={name ?? ''}
          required
          pattern=".*\S.*"
          maxLength={MAX_NAME_LENGTH}
          autocomplete="off"
        />
      </label>
      <fieldset class="gap">
        <legend class="hidden">Visibility</legend>
        <label class="option">
          <input type="radio" name="for" value="me" defaultChecked />
          <b>Only me</b>
          <span class="soft">Stored in this browser.</span>
        </label>
        <label class="option">
          <input type="radio" name="for" value="everybody" disabled={denialReason('write') !== null} />
          <b>Everyone</b>
          <span class="soft">Stored in the cluster for all users who can read this topic.</span>
        </label>
      </fieldset>
    </Action>
  )
}
