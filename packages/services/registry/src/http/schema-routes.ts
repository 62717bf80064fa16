import { formats } from '@ottla/schema'
import { matchesFilter } from '../catalog.ts'
import type { Version } from '../entities.ts'
import { RegistryError, schemaNotFound } from '../errors.ts'
import { type Call, catchUpOnMiss, deletedFilter, PlainText, paginate, queryFlag, type Route } from './call.ts'
import { schemaResponse, versionResponse } from './responses.ts'

function versionsOf({ registry, path, query }: Call): readonly Version[] {
  const id = path['id']!
  if (!/^\d+$/.test(id)) throw new RegistryError(404, `invalid schema id "${id}"`)
  return registry.catalog.byId(Number(id), query.get('subject'))
}

/** The versions that use the schema id and match the request's filters. */
function versionsUsingId(call: Call): readonly Version[] {
  const subject = call.query.get('subject')
  return versionsOf(call).filter(
    (version) => matchesFilter(version, deletedFilter(call)) && (subject === null || version.subject === subject),
  )
}

export const schemaRoutes: readonly Route[] = [
  { method: 'GET', path: '/schemas/types', run: () => Object.keys(formats).toReversed() },
  {
    method: 'GET',
    path: '/schemas',
    run: (call) => {
      const { catalog } = call.registry
      const requested = deletedFilter(call)
      const subjects = catalog.subjects(call.query.get('subjectPrefix') ?? ':*:', requested)
      const isLatestOnly = queryFlag(call, 'latestOnly')
      const all = subjects.flatMap((subject) => catalog.versions(subject, requested).slice(isLatestOnly ? -1 : 0))
      return paginate(call, all).map((version) => versionResponse(call, version))
    },
  },
  {
    method: 'GET',
    path: '/schemas/ids/:id',
    needsCatchUp: catchUpOnMiss(versionsOf),
    subjects: (call) => versionsOf(call).map(({ subject }) => subject),
    run: (call) => {
      const [first] = versionsOf(call)
      const { context } = call.path
      const last = call.registry.catalog.state.contexts.get(context!)?.lastId
      return {
        ...schemaResponse(call, first!),
        guid: first!.guid,
        ...(queryFlag(call, 'fetchMaxId') ? { maxId: last } : {}),
      }
    },
  },
  {
    method: 'GET',
    path: '/schemas/ids/:id/schema',
    subjects: (call) => versionsOf(call).map(({ subject }) => subject),
    run: (call) => new PlainText(call.registry.catalog.textOf(versionsOf(call)[0]!, call.query.get('format'))),
  },
  {
    method: 'GET',
    path: '/schemas/ids/:id/subjects',
    subjects: (call) => soleSubject(versionsOf(call)),
    run: (call) => paginate(call, [...new Set(versionsUsingId(call).map(({ subject }) => subject))]),
  },
  {
    method: 'GET',
    path: '/schemas/ids/:id/versions',
    run: (call) =>
      paginate(
        call,
        versionsUsingId(call).map(({ subject, version }) => ({ subject, version })),
      ),
  },
  {
    method: 'GET',
    path: '/schemas/guids/:guid',
    needsCatchUp: (call) => idsOf(call).length === 0,
    subjects: (call) => versionsOfGuid(call).map(({ subject }) => subject),
    run: (call) => {
      const [first] = idsOf(call)
      const { catalog } = call.registry
      if (first === undefined) throw schemaNotFound(`${call.path['guid']} `)
      const found = catalog.state.contexts.get(first.context)!.byId.get(first.id)![0]!
      return { ...schemaResponse(call, found), guid: found.guid }
    },
  },
  {
    method: 'GET',
    path: '/schemas/guids/:guid/ids',
    subjects: (call) => soleSubject(versionsOfGuid(call)),
    run: (call) => idsOf(call),
  },
]

/** The readers of a topic may learn that a schema belongs to it alone, but not which other subjects have it. */
function soleSubject(versions: readonly Version[]): string[] {
  const subjects = new Set(versions.map(({ subject }) => subject))
  return subjects.size === 1 ? [...subjects] : []
}

function versionsOfGuid(call: Call): Version[] {
  return idsOf(call).flatMap(({ context, id }) => call.registry.catalog.state.contexts.get(context)!.byId.get(id)!)
}

function idsOf({ registry, path }: Call): { context: string; id: number }[] {
  return [...registry.catalog.state.contexts].flatMap(([context, { byId, idsByGuid }]) => {
    const id = idsByGuid.get(path['guid']!)
    return id === undefined || !byId.has(id) ? [] : [{ context, id }]
  })
}
