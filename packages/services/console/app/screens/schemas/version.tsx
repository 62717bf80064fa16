/** One version of a subject: its text, or its types for TypeScript. */

import type { ComponentChildren, VNode } from 'preact'
import type { SchemaTypeScript, SchemaVersion, SubjectPage } from '../../../src/schema-types.ts'
import { CopyButton } from '../../components/copy.tsx'
import { HighlightedCode } from '../../components/highlighted.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { useLive } from '../../state/live.ts'
import { navigate, queryParam, withQuery } from '../../state/route.ts'
import { SubjectFrame } from './head.tsx'
import { subjectPath } from './labels.ts'

export function SchemaText({ name }: { readonly name: string }): VNode {
  return <SubjectFrame name={name}>{(page) => <Text page={page} />}</SubjectFrame>
}

export function SchemaTypes({ name }: { readonly name: string }): VNode {
  return <SubjectFrame name={name}>{(page) => <GeneratedTypes page={page} />}</SubjectFrame>
}

/** The version in the URL, or the latest. */
export function chosenVersion({ subject }: SubjectPage): number {
  return Number(queryParam('version')) || subject.version
}

export function versionPath(page: SubjectPage): string {
  return `/api${subjectPath(page.subject.name)}/versions/${chosenVersion(page)}`
}

interface ChoiceProps {
  readonly label: string
  /** The query parameter that stores the selection. */
  readonly name: string
  readonly value: number
  readonly versions: readonly number[]
}

export function VersionChoice({ label, name, value, versions }: ChoiceProps): VNode {
  return (
    <select
      aria-label={label}
      value={value}
      onChange={({ currentTarget }) => navigate(withQuery({ [name]: currentTarget.value }))}
    >
      {versions.toReversed().map((version, index) => (
        <option key={version} value={version}>
          Version {version}
          {index === 0 && ' (latest)'}
        </option>
      ))}
    </select>
  )
}

function Text({ page }: { readonly page: SubjectPage }): VNode {
  const { data, error } = useLive<SchemaVersion>(versionPath(page))
  return (
    <Source page={page} text={data?.text ?? null} error={error}>
      {data !== null && <span class="soft">Schema ID {data.id}</span>}
      {data !== null && <References of={data} />}
    </Source>
  )
}

export function References({ of: { references } }: { readonly of: SchemaVersion }): VNode {
  return (
    <>
      {references.map(({ name, subject, version }) => (
        <span key={name} class="soft">
          references{' '}
          <a class="link" href={`${subjectPath(subject)}?version=${version}`}>
            {name}
          </a>
        </span>
      ))}
    </>
  )
}

function GeneratedTypes({ page }: { readonly page: SubjectPage }): VNode {
  const { data, error } = useLive<SchemaTypeScript>(`${versionPath(page)}/types`)
  return <Source page={page} text={data?.text ?? null} error={error} />
}

interface SourceProps {
  readonly page: SubjectPage
  readonly text: string | null
  readonly error: string | null
  readonly children?: ComponentChildren
}

function Source({ page, text, error, children }: SourceProps): VNode {
  return (
    <>
      <div class="bar tools">
        <VersionChoice label="Version" name="version" value={chosenVersion(page)} versions={page.versions} />
        {error === null && children}
        {error === null && text !== null && <CopyButton label="Copy" kind="quiet" text={() => text} />}
      </div>
      {error === null ? (
        <pre class="data source">{text !== null && <HighlightedCode text={text} />}</pre>
      ) : (
        <FailureNotice text={error} />
      )}
    </>
  )
}
