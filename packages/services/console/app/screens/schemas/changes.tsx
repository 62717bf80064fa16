/** Compares two versions of a subject: compatibility in both directions, and a diff. */

import type { VNode } from 'preact'
import type { SchemaChanges, SchemaLine, SchemaProblem, SubjectPage } from '../../../src/schema-types.ts'
import { HighlightedCode } from '../../components/highlighted.tsx'
import { Loading } from '../../components/loading.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { plural } from '../../format.ts'
import { useLive } from '../../state/live.ts'
import { queryParam } from '../../state/route.ts'
import { detectLanguage } from '../../tokens.ts'
import { SubjectFrame } from './head.tsx'
import { Problems } from './problems.tsx'
import { chosenVersion, VersionChoice, versionPath } from './version.tsx'

const CONTEXT_LINES = 6

export function SchemaChangesPage({ name }: { readonly name: string }): VNode {
  return (
    <SubjectFrame name={name}>
      {(page) =>
        page.versions.length > 1 ? <Changes page={page} /> : <p class="more">This subject has only one version.</p>
      }
    </SubjectFrame>
  )
}

function Changes({ page }: { readonly page: SubjectPage }): VNode {
  const { versions } = page
  const to = chosenVersion(page)
  const from = Number(queryParam('from')) || (versions.findLast((version) => version < to) ?? to)
  const { data, error } = useLive<SchemaChanges>(`${versionPath(page)}/changes?from=${from}`)
  return (
    <>
      <div class="bar tools">
        <VersionChoice label="From" name="from" value={from} versions={versions} />
        to
        <VersionChoice label="To" name="version" value={to} versions={versions} />
      </div>
      {error !== null && <FailureNotice text={error} />}
      {data === null && <Loading error={error} />}
      {error === null && data !== null && (
        <>
          <Compatibility direction="Backward" reader={data.to} writer={data.from} problems={data.backward} />
          <Compatibility direction="Forward" reader={data.from} writer={data.to} problems={data.forward} />
          <DiffLines lines={data.lines} />
        </>
      )}
    </>
  )
}

interface CompatibilityProps {
  readonly direction: string
  readonly reader: number
  readonly writer: number
  readonly problems: readonly SchemaProblem[]
}

function Compatibility({ direction, reader, writer, problems }: CompatibilityProps): VNode {
  const canRead = problems.length === 0
  return (
    <div class="verdict">
      <p class={`is ${canRead ? 'ok' : 'warn'}`}>
        {direction}: version {reader} {canRead ? 'can' : 'cannot'} read data written with version {writer}
      </p>
      {!canRead && <Problems problems={problems} />}
    </div>
  )
}

function DiffLines({ lines }: { readonly lines: readonly SchemaLine[] }): VNode {
  const isChanged = ({ change }: SchemaLine): boolean => change !== 'same'
  if (!lines.some(isChanged)) return <p class="more">These versions are identical.</p>
  const language = detectLanguage(lines[0]!.text)
  const shown: VNode[] = []
  let skipped = 0
  const endGap = (): void => {
    if (skipped > 0) shown.push(<span class="gap">{plural(skipped, 'unchanged line')}</span>)
    skipped = 0
  }
  for (const [index, { change, text }] of lines.entries()) {
    if (lines.slice(Math.max(0, index - CONTEXT_LINES), index + CONTEXT_LINES + 1).some(isChanged)) {
      endGap()
      const Line = ({ same: 'span', removed: 'del', added: 'ins' } as const)[change]
      shown.push(
        <Line>
          <HighlightedCode text={text || ' '} language={language} />
        </Line>,
      )
    } else {
      skipped++
    }
  }
  endGap()
  return <pre class="data source diff">{shown}</pre>
}
