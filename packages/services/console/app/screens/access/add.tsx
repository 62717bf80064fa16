/** Adds ACLs. The form state is in the URL, so a colleague can review it before the change. */
import type { VNode } from 'preact'
import type { AclRow } from '../../../src/api-types.ts'
import { FailureNotice } from '../../components/notice.tsx'
import { callApi } from '../../state/api.ts'
import { useSubmit } from '../../state/change.ts'
import { navigate, queryParam, withQuery } from '../../state/route.ts'
import { describeAcl, OPERATIONS, onResourceTypeChange, resourceLabel } from './labels.ts'

interface Preset {
  readonly id: string
  readonly label: string
  readonly explanation: string
}

const presets: readonly Preset[] = [
  { id: '', label: 'Read a topic', explanation: 'As a member of a consumer group.' },
  { id: 'write', label: 'Write to a topic', explanation: 'Also allows creating the topic.' },
  { id: 'other', label: 'Custom', explanation: 'Choose a resource type and an operation.' },
]

/** The ACLs that the URL describes. */
function aclsFromQuery(): AclRow[] {
  const principal = `User:${queryParam('user') || '…'}`
  const pattern = queryParam('begins') === '' ? 'literal' : 'prefixed'
  const resource = queryParam('for') === 'other' ? queryParam('resource') || 'topic' : 'topic'
  const name = resource === 'cluster' ? 'kafka-cluster' : queryParam('name') || '…'
  const rule = (operation: string): AclRow => ({
    principal,
    host: '*',
    permission: queryParam('for') === 'other' && queryParam('deny') !== '' ? 'deny' : 'allow',
    operation,
    resource,
    pattern: resource === 'cluster' ? 'literal' : pattern,
    name,
  })
  if (queryParam('for') === 'other') return [rule(queryParam('operation') || OPERATIONS[resource]![0]![0])]
  if (queryParam('for') === 'write') return [rule('write'), rule('create')]
  return [rule('read'), { ...rule('read'), resource: 'group', pattern: 'literal', name: queryParam('group') || '…' }]
}

export function AddAcls(): VNode {
  const rules = aclsFromQuery()
  const { submit, error } = useSubmit(async () => {
    await callApi('/api/acls', { method: 'POST', body: { acls: rules } })
    navigate(`/access?filter=${encodeURIComponent(queryParam('user'))}`)
  })
  const isOther = queryParam('for') === 'other'
  const resource = queryParam('resource') || 'topic'
  return (
    <>
      <div class="head">
        <h1>Add a permission</h1>
      </div>
      <form class="form" onSubmit={submit}>
        <TextField name="user" label="User" />
        <fieldset>
          <legend>Access to grant</legend>
          {presets.map(({ id, label, explanation }) => (
            <label key={id} class="option">
              <input
                type="radio"
                name="for"
                checked={id === queryParam('for')}
                onInput={() => navigate(withQuery({ for: id }), true)}
              />
              <b>{label}</b>
              <span class="soft">{explanation}</span>
            </label>
          ))}
        </fieldset>
        {isOther && <CustomAclFields resource={resource} />}
        {(!isOther || resource !== 'cluster') && (
          <div class="line">
            <TextField name="name" label={isOther ? `Name of the ${resourceLabel(resource)}` : 'Topic'} />
            <Checkbox name="begins" label="Match as a prefix" />
          </div>
        )}
        {queryParam('for') === '' && <TextField name="group" label="Consumer group" />}
        <div>
          <p class="soft">ACLs to create:</p>
          <ul>
            {rules.map((rule) => (
              <li key={describeAcl(rule)}>{describeAcl(rule)}</li>
            ))}
          </ul>
        </div>
        {error.value !== null && <FailureNotice text={error.value} />}
        <p class="bar">
          <button class="button main">Add permission</button>
          <a class="button quiet" href="/access">
            Cancel
          </a>
        </p>
      </form>
    </>
  )
}

/** The form fields for a custom ACL. */
function CustomAclFields({ resource }: { readonly resource: string }): VNode {
  return (
    <>
      <label class="line">
        Resource type{' '}
        <select value={resource} onChange={onResourceTypeChange}>
          {Object.keys(OPERATIONS).map((resourceType) => (
            <option key={resourceType} value={resourceType}>
              {resourceLabel(resourceType)}
            </option>
          ))}
        </select>
      </label>
      <label class="line">
        Permission
        <select
          value={queryParam('operation') || OPERATIONS[resource]![0]![0]}
          onChange={({ currentTarget }) => navigate(withQuery({ operation: currentTarget.value }), true)}
        >
          {OPERATIONS[resource]!.map(([operation, words]) => (
            <option key={operation} value={operation}>
              {words} the {resourceLabel(resource)}
            </option>
          ))}
        </select>
      </label>
      <Checkbox name="deny" label="Deny instead of allow (overrides other ACLs)" />
    </>
  )
}

function TextField({ name, label }: { readonly name: string; readonly label: string }): VNode {
  return (
    <label class="line">
      {label}
      <input
        class="field"
        required
        autocomplete="off"
        spellcheck={false}
        value={queryParam(name)}
        onInput={({ currentTarget }) => navigate(withQuery({ [name]: currentTarget.value }), true)}
      />
    </label>
  )
}

function Checkbox({ name, label }: { readonly name: string; readonly label: string }): VNode {
  return (
    <label class="check">
      <input
        type="checkbox"
        checked={queryParam(name) !== ''}
        onInput={({ currentTarget }) => navigate(withQuery({ [name]: currentTarget.checked ? '1' : '' }), true)}
      />
      {label}
    </label>
  )
}
