/** Connects the editor to the cluster's catalog and to the SQL parser. */
import type { VNode } from 'preact'
import type { TopicList } from '../../../src/api-types.ts'
import type { SqlCheck, SqlFields, SqlPage } from '../../../src/sql-types.ts'
import { CodeEditor } from '../../components/editor/code-editor.tsx'
import { useValidation } from '../../components/editor/validation.ts'
import { type CallError, callApi, queries } from '../../state/api.ts'
import { sqlLanguage } from './language.ts'

/** Describing an undeclared topic samples its records, which is too expensive for every keystroke. */
const CACHE_TTL_MS = 30_000
const LOOKUP_TIMEOUT_MS = 5000

function lookUp<T>(path: string): Promise<T | null> {
  const queryFn = () => callApi<T>(path, { signal: AbortSignal.timeout(LOOKUP_TIMEOUT_MS) }).catch(() => null)
  return queries.query({ queryKey: [path], queryFn, staleTime: CACHE_TTL_MS }).catch(() => null)
}

const language = sqlLanguage({
  sources: async () => {
    const [page, list] = await Promise.all([lookUp<SqlPage>('/api/sql'), lookUp<TopicList>('/api/topics')])
    const declared = page?.sources ?? []
    const names = new Set(declared.map(({ name }) => name))
    const topics = (list?.topics ?? []).filter(({ name }) => !name.startsWith('_') && !names.has(name))
    return [...declared, ...topics.map(({ name }) => ({ name, kind: 'topic' }))]
  },
  columns: async (source) =>
    (await lookUp<SqlFields>(`/api/sql/columns?source=${encodeURIComponent(source)}`))?.fields ?? [],
})

interface StatementEditorProps {
  readonly value: string
  /** The error from running exactly this text. */
  readonly runError: CallError | null
  readonly onChange: (value: string) => void
  readonly onSubmit: () => void
}

export function StatementEditor({ runError, ...editor }: StatementEditorProps): VNode {
  const { result, isCurrent } = useValidation<SqlCheck>('/api/sql/check', { statements: editor.value })
  const { message = '', offset = null } = (isCurrent ? result?.syntaxError : null) ?? runError ?? {}
  return (
    <CodeEditor
      label="Statements"
      example="select region, count(*) from orders group by region emit changes"
      language={language}
      error={offset === null ? null : { message, from: offset }}
      {...editor}
    />
  )
}
