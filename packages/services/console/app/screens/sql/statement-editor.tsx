/** Connects the editor to the cluster's catalog and to the SQL parser. */
import type { VNode } from 'preact'
import { useEffect, useMemo } from 'preact/hooks'
import type { TopicList } from '../../../src/api-types.ts'
import type { SqlCheck, SqlFields, SqlPage } from '../../../src/sql-types.ts'
import { CodeEditor } from '../../components/editor/code-editor.tsx'
import { useValidation } from '../../components/editor/validation.ts'
import { type CallError, callApi, clusterChanges } from '../../state/api.ts'
import { type CompletionCatalog, sqlLanguage } from './language.ts'

/** Describing an undeclared topic samples its records, which is too expensive for every keystroke. */
const CACHE_TTL_MS = 30_000
const LOOKUP_TIMEOUT_MS = 5000

type ResponseCache = Map<string, Promise<unknown>>

function cachedCatalog(cache: ResponseCache): CompletionCatalog {
  const lookUp = <T,>(path: string): Promise<T | null> => {
    if (!cache.has(path)) {
      cache.set(
        path,
        callApi(path, { signal: AbortSignal.timeout(LOOKUP_TIMEOUT_MS) }).catch(() => null),
      )
      setTimeout(() => cache.delete(path), CACHE_TTL_MS)
    }
    return cache.get(path) as Promise<T | null>
  }
  return {
    sources: async () => {
      const [page, list] = await Promise.all([lookUp<SqlPage>('/api/sql'), lookUp<TopicList>('/api/topics')])
      const declared = page?.sources ?? []
      const names = new Set(declared.map(({ name }) => name))
      const topics = (list?.topics ?? []).filter(({ name }) => !name.startsWith('_') && !names.has(name))
      return [...declared, ...topics.map(({ name }) => ({ name, kind: 'topic' }))]
    },
    columns: async (source) =>
      (await lookUp<SqlFields>(`/api/sql/columns?source=${encodeURIComponent(source)}`))?.fields ?? [],
  }
}

interface StatementEditorProps {
  readonly value: string
  /** The error from running exactly this text. */
  readonly runError: CallError | null
  readonly onChange: (value: string) => void
  readonly onSubmit: () => void
}

export function StatementEditor({ runError, ...editor }: StatementEditorProps): VNode {
  const cache = useMemo((): ResponseCache => new Map(), [])
  const language = useMemo(() => sqlLanguage(cachedCatalog(cache)), [])
  useEffect(() => {
    const clear = (): void => cache.clear()
    clusterChanges.addEventListener('change', clear)
    return () => clusterChanges.removeEventListener('change', clear)
  }, [])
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
