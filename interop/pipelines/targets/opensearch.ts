// Copies each table into a new OpenSearch index.
import { startOpenSearch } from '../../connect/servers/opensearch.ts'
import type { Kind } from '../column-types.ts'
import { readTable } from '../databases.ts'
import { compareRows } from '../rows.ts'
import type { Target } from './target.ts'

interface SearchResponse {
  readonly hits: {
    readonly hits: readonly { readonly _source: Record<string, unknown>; readonly _ignored?: string[] }[]
  }
}

type MappingResponse = Record<
  string,
  { readonly mappings: { readonly properties?: Record<string, { readonly type: string }> } }
>

const FIELD_TYPES: Partial<Record<Kind, string>> = {
  integer: 'long',
  decimal: 'double',
  float: 'double',
  double: 'double',
  text: 'text',
  date: 'date',
  timestamp: 'date',
  timestamptz: 'date',
}

/** Numbers keep their digits. */
async function getJson(url: string): Promise<unknown> {
  const response = await fetch(url)
  if (!response.ok) throw new Error(`${url} responded with status ${response.status}`)
  const { rawJSON } = JSON as unknown as { rawJSON: (text: string) => unknown }
  return JSON.parse(await response.text(), (_key, value: unknown, context?: { source: string }) =>
    typeof value === 'number' ? rawJSON(context!.source) : value,
  )
}

function textOf(kind: Kind, value: unknown): string | null {
  if (typeof value === 'string') return kind === 'bytes' ? Buffer.from(value, 'base64').toString('hex') : value
  return value === null || value === undefined ? null : JSON.stringify(value)
}

export async function startOpenSearchTarget(): Promise<Target> {
  const { url, stop } = await startOpenSearch()
  return {
    build: async ({ platform, source, tables, topics, id }) => {
      const indexes = topics.map((topic, index) => `${topic}:${id}_${index}`)
      await platform.cli(
        'connect',
        'create',
        url,
        '--topics',
        topics.join(),
        '--name',
        id,
        `topic.index.map=${indexes.join()}`,
      )
      return tables.map((table, index) => ({
        name: table.name,
        difference: async () => {
          const indexName = `${id}_${index}`
          const get = (path: string): Promise<unknown> => getJson(`${url}/${indexName}/${path}ignore_unavailable=true`)
          await get('_refresh?')
          const { hits } = ((await get('_search?size=10000&')) as SearchResponse).hits
          const fields = ((await get('_mapping?')) as MappingResponse)[indexName]?.mappings.properties ?? {}
          for (const { name, type } of table.columns) {
            const mapped = fields[name]?.type
            if (mapped !== undefined && mapped !== (FIELD_TYPES[type.kind] ?? mapped)) {
              return `${name} (${type.kind}) is mapped as ${mapped}`
            }
            if (hits.some(({ _ignored }) => _ignored?.includes(name))) return `a value of ${name} is not indexed`
          }
          const rows = hits.map(({ _source }) =>
            table.columns.map(({ name, type }) => textOf(type.kind, _source[name])),
          )
          return compareRows(table.columns, table.key, await readTable(source, table), rows)
        },
      }))
    },
    stop,
  }
}
