/** The tab of a topic with the newest schemas of its keys and values. */

import type { VNode } from 'preact'
import type { SchemaVersion, TopicSubjects } from '../../../src/schema-types.ts'
import { CopyButton } from '../../components/copy.tsx'
import { HighlightedCode } from '../../components/highlighted.tsx'
import { Loading } from '../../components/loading.tsx'
import { useLive } from '../../state/live.ts'
import { TopicFrame } from '../topic/head.tsx'
import { SCHEMA_TYPE_LABELS, subjectPath } from './labels.ts'
import { RegistryFailure } from './problems.tsx'
import { References } from './version.tsx'

export function TopicSchemas({ name }: { readonly name: string }): VNode {
  return (
    <TopicFrame name={name}>
      {({ data, error }) => (data === null ? <Loading error={error} /> : <Schemas topic={name} />)}
    </TopicFrame>
  )
}

function Schemas({ topic }: { readonly topic: string }): VNode {
  const { data, error, errorCode } = useLive<TopicSubjects>(`/api/topics/${encodeURIComponent(topic)}/subjects`)
  if (error !== null) return <RegistryFailure text={error} code={errorCode} />
  if (data === null) return <Loading />
  if (data.key === null && data.value === null) {
    return (
      <section class="empty">
        <h2>This topic has no schema</h2>
        <p>
          The registry has no subject <span class="data">{topic}-value</span> or <span class="data">{topic}-key</span>.
          With a schema, the console can validate the records you produce and generate sample data.
        </p>
        <p class="bar">
          {data.mayChange && (
            <a class="button main" href={registerPath(`${topic}-value`)}>
              Register a schema
            </a>
          )}
          <a class="button quiet" href="/schemas">
            All subjects
          </a>
        </p>
      </section>
    )
  }
  return (
    <>
      <SubjectSection title="Value" subject={`${topic}-value`} newest={data.value} mayChange={data.mayChange} />
      <SubjectSection title="Key" subject={`${topic}-key`} newest={data.key} mayChange={data.mayChange} />
    </>
  )
}

interface SubjectSectionProps {
  readonly title: string
  readonly subject: string
  readonly newest: SchemaVersion | null
  readonly mayChange: boolean
}

function SubjectSection({ title, subject, newest, mayChange }: SubjectSectionProps): VNode {
  return (
    <section aria-label={title}>
      <div class="bar">
        <h2>{title}</h2>
        {newest === null ? (
          <>
            <span class="soft">No schema</span>
            {mayChange && (
              <a class="link" href={registerPath(subject)}>
                Register {subject}
              </a>
            )}
          </>
        ) : (
          <>
            <a class="link" href={subjectPath(subject)}>
              {subject}
            </a>
            <span class="soft">
              {SCHEMA_TYPE_LABELS[newest.type]}, version {newest.version}, schema ID {newest.id}
            </span>
            <References of={newest} />
            <CopyButton label="Copy" kind="quiet small" text={() => newest.text} />
          </>
        )}
      </div>
      {newest !== null && (
        <pre class="data source">
          <HighlightedCode text={newest.text} />
        </pre>
      )}
    </section>
  )
}

function registerPath(subject: string): string {
  return `/create-schema?subject=${encodeURIComponent(subject)}`
}
