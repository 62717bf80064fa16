import { describeIncompatibility } from '../compatibility.ts'
import { subjectNotFound } from '../errors.ts'
import { parseSchemaRequest, SchemaBody } from '../requests.ts'
import { type Call, catchUpOnMiss, deletedFilter, PlainText, paginate, queryFlag, type Route } from './call.ts'
import { versionResponse } from './responses.ts'

const subjectOf = ({ registry, path }: Call): string => registry.catalog.resolveAlias(path['subject']!)

const versionOf = (call: Call): ReturnType<Call['registry']['catalog']['version']> =>
  call.registry.catalog.version(subjectOf(call), call.path['version']!, deletedFilter(call))

const routes: readonly Route[] = [
  {
    method: 'GET',
    path: '/subjects',
    run: (call) =>
      paginate(call, call.registry.catalog.subjects(call.query.get('subjectPrefix') ?? ':*:', deletedFilter(call))),
  },
  {
    method: 'POST',
    path: '/subjects/:subject',
    body: SchemaBody,
    run: (call) => {
      const options = { normalize: queryFlag(call, 'normalize'), deleted: queryFlag(call, 'deleted') }
      return versionResponse(call, call.registry.lookUp(subjectOf(call), parseSchemaRequest(call.body), options))
    },
  },
  {
    method: 'DELETE',
    changes: true,
    path: '/subjects/:subject',
    run: async (call) =>
      await call.registry.deleteSubject(call.path['subject']!, queryFlag(call, 'permanent'), call.enforcing),
  },
  {
    method: 'GET',
    path: '/subjects/:subject/metadata',
    run: (call) => {
      const values = call.query.getAll('value')
      const requested = Object.fromEntries(call.query.getAll('key').map((key, index) => [key, values[index] ?? '']))
      return versionResponse(
        call,
        call.registry.catalog.withProperties(subjectOf(call), requested, deletedFilter(call)),
      )
    },
  },
  {
    method: 'GET',
    path: '/subjects/:subject/versions',
    // Readers use the complete list to decide that a schema is foreign.
    needsCatchUp: (call) => queryFlag(call, 'deleted'),
    run: (call) => {
      const versions = call.registry.catalog.versions(subjectOf(call), deletedFilter(call))
      if (versions.length === 0) throw subjectNotFound(call.path['subject']!)
      return paginate(
        call,
        versions.map(({ version, deleted }) => (deleted && queryFlag(call, 'deletedAsNegative') ? -version : version)),
      )
    },
  },
  {
    method: 'POST',
    changes: true,
    path: '/subjects/:subject/versions',
    body: SchemaBody,
    run: async (call) => {
      const request = parseSchemaRequest(call.body)
      const found = await call.registry.register(
        call.path['subject']!,
        request,
        queryFlag(call, 'normalize'),
        call.enforcing,
        call.cpu,
      )
      // Omit the schema text. Clients would cache it instead of their own, and its format may differ.
      return { id: found.id, version: found.version, guid: found.guid }
    },
  },
  {
    method: 'GET',
    path: '/subjects/:subject/versions/:version',
    needsCatchUp: catchUpOnMiss(versionOf),
    run: (call) => versionResponse(call, versionOf(call)),
  },
  {
    method: 'GET',
    path: '/subjects/:subject/versions/:version/schema',
    run: (call) => new PlainText(call.registry.catalog.textOf(versionOf(call), call.query.get('format'))),
  },
  {
    method: 'GET',
    path: '/subjects/:subject/versions/:version/referencedby',
    run: (call) => [...new Set(call.registry.catalog.referencing(versionOf(call)).map(({ id }) => id))],
  },
  {
    method: 'DELETE',
    changes: true,
    path: '/subjects/:subject/versions/:version',
    run: async (call) =>
      await call.registry.deleteVersion(
        call.path['subject']!,
        call.path['version']!,
        queryFlag(call, 'permanent'),
        call.enforcing,
      ),
  },
  {
    method: 'POST',
    path: '/compatibility/subjects/:subject/versions/:version',
    body: SchemaBody,
    run: (call) => checkCompatibility(call, call.path['version']!),
  },
  {
    method: 'POST',
    path: '/compatibility/subjects/:subject/versions',
    body: SchemaBody,
    run: (call) => checkCompatibility(call, null),
  },
]

/** Reads follow an alias, and changes do not. */
export const subjectRoutes: readonly Route[] = routes.map((route) =>
  route.path.includes(':subject')
    ? { ...route, subjects: (call) => [route.changes === true ? call.path['subject']! : subjectOf(call)] }
    : route,
)

function checkCompatibility(call: Call, version: string | null): object {
  const problems = call.registry.check(subjectOf(call), parseSchemaRequest(call.body), version)
  if (problems.length === 0) return { is_compatible: true, ...(queryFlag(call, 'verbose') && { messages: [] }) }
  // `problems` is Ottla's extension. It is opt-in, because some clients reject unknown fields.
  return {
    is_compatible: false,
    messages: problems.map(describeIncompatibility),
    ...(queryFlag(call, 'problems') && { problems }),
  }
}
