/** The schema editor. The registry validates the schema while the user types. */

import { signal } from '@preact/signals'
import type { ComponentChildren, VNode } from 'preact'
import { useEffect } from 'preact/hooks'
import type {
  SchemaReference,
  SchemaType,
  SchemaVerdict,
  SchemaVersion,
  SubjectPage,
} from '../../../src/schema-types.ts'
import { CodeEditor } from '../../components/editor/code-editor.tsx'
import { useValidation } from '../../components/editor/validation.ts'
import { Loading } from '../../components/loading.tsx'
import { FailureNotice, WarningNotice } from '../../components/notice.tsx'
import { callApi } from '../../state/api.ts'
import { useSubmit } from '../../state/change.ts'
import { useLive } from '../../state/live.ts'
import { currentUrl, navigate, queryParam, withQuery } from '../../state/route.ts'
import { errorRange } from './error-range.ts'
import { SubjectFrame } from './head.tsx'
import { COMPATIBILITY_DESCRIPTIONS, SCHEMA_TYPE_LABELS, subjectPath } from './labels.ts'
import { SCHEMA_LANGUAGES } from './language.ts'
import { Problems } from './problems.tsx'
import { chosenVersion, versionPath } from './version.tsx'

const EXAMPLES: Readonly<Record<SchemaType, string>> = {
  AVRO: JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: 'id', type: 'string' }] }, null, 2),
  JSON: JSON.stringify(
    { type: 'object', properties: { id: { type: 'string' } }, additionalProperties: false },
    null,
    2,
  ),
  PROTOBUF: 'syntax = "proto3";\n\nmessage Order {\n  string id = 1;\n}',
}

export function NewSubject(): VNode {
  const type = Object.hasOwn(SCHEMA_TYPE_LABELS, queryParam('type')) ? (queryParam('type') as SchemaType) : 'AVRO'
  const set = ({ currentTarget: { name, value } }: { currentTarget: HTMLInputElement | HTMLSelectElement }): void =>
    navigate(withQuery({ [name]: value }), true)
  return (
    <>
      <div class="head">
        <h1>Register a schema</h1>
      </div>
      <div class="form">
        <label class="line">
          Subject
          <input
            class="field"
            name="subject"
            autocomplete="off"
            spellcheck={false}
            value={queryParam('subject')}
            onInput={set}
          />
          <span class="soft">By default, serializers use the subjects TOPIC-value and TOPIC-key.</span>
        </label>
        <label class="line">
          Type
          <select name="type" value={type} onChange={set}>
            {Object.entries(SCHEMA_TYPE_LABELS).map(([id, words]) => (
              <option key={id} value={id}>
                {words}
              </option>
            ))}
          </select>
        </label>
      </div>
      <Editor
        subject={queryParam('subject').trim()}
        type={type}
        start={EXAMPLES[type]}
        references={[]}
        latestVersion={0}
        mayChange
      />
    </>
  )
}

export function NewVersion({ name }: { readonly name: string }): VNode {
  return <SubjectFrame name={name}>{(page) => <FromVersion page={page} />}</SubjectFrame>
}

function FromVersion({ page }: { readonly page: SubjectPage }): VNode {
  const { data, error } = useLive<SchemaVersion>(versionPath(page), 'often', { keepsPrevious: true })
  if (data === null) return error === null ? <Loading /> : <FailureNotice text={error} />
  const level = page.ownLevel ?? page.defaultLevel
  const { type, text, references } = data
  return (
    <Editor
      subject={page.subject.name}
      type={type}
      start={text}
      references={references}
      latestVersion={queryParam('version') === '' ? data.version : page.subject.version}
      mayChange={page.mayChange}
      rules={`${level} ${chosenVersion(page)}`}
    >
      <p class="soft">
        {level}: {COMPATIBILITY_DESCRIPTIONS[level]}
      </p>
    </Editor>
  )
}

interface EditorProps {
  readonly subject: string
  readonly type: SchemaType
  /** The initial text. */
  readonly start: string
  readonly references: readonly SchemaReference[]
  /** 0 for a new subject. */
  readonly latestVersion: number
  readonly mayChange: boolean
  /** A change of this value triggers revalidation. */
  readonly rules?: string
  readonly children?: ComponentChildren
}

interface Draft {
  readonly text: string
  /** The latest version when the user began to type. */
  readonly base: number
}

/** By page. A draft outlives its editor, so that Back does not discard it. */
const drafts = signal<Readonly<Record<string, Draft | undefined>>>({})

function Editor(props: EditorProps): VNode {
  const { subject, type, start, references, latestVersion, mayChange, rules, children } = props
  const key = `${currentUrl.value.pathname} ${queryParam('version')}`
  const draft = drafts.value[key]
  const save = (next?: Draft): void => void (drafts.value = { ...drafts.value, [key]: next })
  const { text = start, base = latestVersion } = draft ?? {}
  const isOutdated = base !== latestVersion
  const body = { type, text, references }
  const path = `/api${subjectPath(subject)}`
  const {
    result: verdict,
    isCurrent,
    failure,
  } = useValidation<SchemaVerdict>(subject === '' ? null : `${path}/check`, body, rules)
  const { submit, error } = useSubmit(async () => {
    await callApi(`${path}/versions`, { method: 'POST', body: { ...body, latestVersion: base } })
    save()
    navigate(subjectPath(subject))
  })
  useEffect(() => void (error.value = null), [verdict])
  const { mistake = null, location = null } = verdict ?? {}
  const range = isCurrent && mistake !== null ? errorRange(type, body.text, location) : null
  const errorText = error.value ?? failure
  return (
    <form class="editor" onSubmit={submit}>
      <CodeEditor
        label="Schema"
        value={body.text}
        language={SCHEMA_LANGUAGES[type]}
        error={range === null ? null : { ...range, message: mistake! }}
        onChange={(edited) => save(edited === start && !isOutdated ? undefined : { text: edited, base })}
      />
      <div>
        {children}
        <div class="verdict" role="status">
          {subject === '' && <p class="is idle">Enter a subject to validate the schema</p>}
          {verdict !== null && <CompatibilityVerdict of={verdict} />}
        </div>
        {isOutdated && (
          <NewerVersion subject={subject} version={latestVersion} merged={() => save({ text, base: latestVersion })} />
        )}
        {errorText !== null && <FailureNotice text={errorText} />}
        {mayChange ? (
          <button class="button main" disabled={!isAccepted(verdict) || isOutdated}>
            Register
          </button>
        ) : (
          <p class="soft">You can test changes here, but you are not authorized to register them.</p>
        )}
        {draft !== undefined && (
          <button class="button quiet" type="button" onClick={() => save()}>
            Discard draft
          </button>
        )}
      </div>
    </form>
  )
}

function isAccepted(verdict: SchemaVerdict | null): boolean {
  return verdict?.mistake === null && verdict.problems.length === 0 && verdict.sameAs === null
}

function NewerVersion({ subject, version, merged }: { subject: string; version: number; merged: () => void }): VNode {
  return (
    <WarningNotice text={`Version ${version} was registered while you were editing. Your text lacks its changes.`}>
      <a class="link" href={`${subjectPath(subject)}/changes`} target="_blank">
        Show them
      </a>
      <button class="button small" type="button" onClick={merged}>
        I have merged them
      </button>
    </WarningNotice>
  )
}

function CompatibilityVerdict({ of: { mistake, problems, sameAs } }: { readonly of: SchemaVerdict }): VNode {
  if (sameAs !== null) return <p class="is idle">Identical to version {sameAs}</p>
  if (mistake === null && problems.length === 0) return <p class="is ok">Valid and compatible</p>
  return (
    <>
      <p class="is bad">{mistake === null ? 'Incompatible change' : 'Validation failed'}</p>
      <Problems problems={mistake === null ? problems : [{ message: mistake, rule: null, path: null }]} />
    </>
  )
}
