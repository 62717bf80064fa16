import { KafkaError } from '@ottla/client'
import { type CatalogEntry, NO_ENTRY, readCatalog, writeCatalog } from '@ottla/platform'
import type { DeclaredTopic } from '../read/project.ts'
import type { Draft } from './types.ts'

/** Properties absent from the file are left unchanged, because they can also be set in the console. */
export async function planCatalog(topics: readonly DeclaredTopic[], draft: Draft): Promise<void> {
  const described = topics.filter(({ catalog = {} }) => Object.keys(catalog).length > 0)
  if (described.length === 0) return
  let entries: ReadonlyMap<string, CatalogEntry>
  try {
    entries = await readCatalog(draft.kafka)
  } catch (error) {
    if (!(error instanceof KafkaError) || error.retriable) throw error
    return void draft.problems.push(`${described[0]!.location}: ${error.message}`)
  }
  for (const { name, catalog } of described) {
    const old = entries.get(name)
    const entry = { ...(old ?? NO_ENTRY), ...catalog }
    const details = (['owner', 'description', 'tags'] as const).flatMap((part) => {
      const [before, after] = [old ?? NO_ENTRY, entry].map((version) => JSON.stringify(version[part]))
      return before === after ? [] : `${part}: ${old === undefined ? '' : `${before} -> `}${after}`
    })
    const apply = (): Promise<void> => writeCatalog(draft.kafka, name, entry)
    const action = old === undefined ? 'create' : 'update'
    if (details.length > 0) draft.changes.push({ action, kind: 'catalog', name, details, apply })
  }
}
