/** The header shared by all pages of a subject. */

import type { ComponentChildren, VNode } from 'preact'
import type { SubjectPage } from '../../../src/schema-types.ts'
import { Action } from '../../components/action.tsx'
import { Loading } from '../../components/loading.tsx'
import { Tabs } from '../../components/tabs.tsx'
import { Title } from '../../components/title.tsx'
import { plural } from '../../format.ts'
import { callApi } from '../../state/api.ts'
import { previewChange } from '../../state/change.ts'
import { useLive } from '../../state/live.ts'
import { navigate } from '../../state/route.ts'
import { COMPATIBILITY_DESCRIPTIONS, SCHEMA_TYPE_LABELS, subjectPath } from './labels.ts'
import { RegistryFailure } from './problems.tsx'

interface FrameProps {
  readonly name: string
  readonly children: (page: SubjectPage) => ComponentChildren
}

export function SubjectFrame({ name, children }: FrameProps): VNode {
  const path = subjectPath(name)
  const { data, error, errorCode } = useLive<SubjectPage>(`/api${path}`)
  return (
    <>
      <div class="head subject">
        <Title text={name} />
        <span class="end" />
        {data?.mayChange === true && <Actions of={data} />}
      </div>
      {data === null ? <p class="facts" /> : <Summary of={data} />}
      <Tabs
        label="Subject"
        tabs={[
          { title: 'Schema', href: path },
          { title: 'Changes', href: `${path}/changes` },
          { title: 'TypeScript', href: `${path}/types` },
          { title: 'New version', href: `${path}/new` },
        ]}
      />
      {error !== null && (
        <section>
          <RegistryFailure text={error} code={errorCode} />
        </section>
      )}
      {data === null ? <Loading error={error} /> : children(data)}
    </>
  )
}

function Summary({ of: { subject, versions, ownLevel, defaultLevel } }: { readonly of: SubjectPage }): VNode {
  const { type, topic, isEnforced } = subject
  return (
    <p class="facts">
      <span>
        <b>{SCHEMA_TYPE_LABELS[type]}</b>
      </span>
      <span>{plural(versions.length, 'version')}</span>
      <span title={COMPATIBILITY_DESCRIPTIONS[ownLevel ?? defaultLevel]}>
        compatibility: <b>{ownLevel ?? defaultLevel}</b>
        {ownLevel === null && ' (global default)'}
      </span>
      {topic !== null && (
        <span>
          topic:{' '}
          <a class="link" href={`/topics/${encodeURIComponent(topic)}`}>
            {topic}
          </a>
        </span>
      )}
      {isEnforced && <span>broker-side validation enabled</span>}
    </p>
  )
}

function Actions({ of: { subject, ownLevel, defaultLevel } }: { readonly of: SubjectPage }): VNode {
  const { name, isEnforced } = subject
  const path = `/api${subjectPath(name)}`
  const setLevel = async (fields: FormData): Promise<void> => {
    await callApi(path, { method: 'PATCH', body: { level: fields.get('level') || null } })
  }
  const plan = () => previewChange(path, { method: 'DELETE', body: {} })
  const options = [
    ['', `Use the global compatibility level, currently ${defaultLevel}.`] as const,
    ...Object.entries(COMPATIBILITY_DESCRIPTIONS),
  ]
  return (
    <span class="bar">
      <Action label="Set compatibility" title={`Set the compatibility level of ${name}`} run={setLevel}>
        <fieldset class="levels">
          <legend class="soft">The level applies to new versions only.</legend>
          {options.map(([level, explanation]) => (
            <label key={level} class="option">
              <input type="radio" name="level" value={level} defaultChecked={level === (ownLevel ?? '')} />
              <b>{level || 'Default'}</b>
              <span class="soft">{explanation}</span>
            </label>
          ))}
        </fieldset>
      </Action>
      <Action label="Delete" title={`Delete the subject ${name}`} plan={plan} done={() => navigate('/schemas')}>
        <p>
          This soft-deletes all versions. Consumers can still read existing records, but new schemas will not be checked
          for compatibility with the deleted versions.
          {isEnforced && ' Brokers will stop validating records against this subject.'}
        </p>
      </Action>
    </span>
  )
}
