/** Routes for the schema registry. */

import { SCHEMAS_TOPIC } from '@ottla/base/system-topics'
import { jsonObject, validateInput } from '@ottla/http'
import { countOf, fetchTopicRights } from '@ottla/platform'
import * as v from 'valibot'
import { authorize } from '../http/authorize.ts'
import { integerField, optionalInteger, optionalString } from '../http/fields.ts'
import { denialOf } from '../http/permissions.ts'
import { ApiError, type Call, type Route } from '../http/route.ts'
import type { SchemaTypeScript, SubjectList, SubjectPage, TopicSubjects } from '../schema-types.ts'
import { NO_REGISTRY_MESSAGE } from '../schemas/no-registry.ts'
import type { NewSchema, Subjects } from '../schemas/subjects.ts'
import { completeChange } from './topics.ts'

const NEW_SCHEMA_DOC = 'the schema `text` with the `type` AVRO, JSON or PROTOBUF, and optional `references`'

type Permission = 'READ' | 'WRITE'

const NewLevel = jsonObject({ level: optionalString })
const SchemaBody = jsonObject({
  type: v.string(),
  text: v.string(),
  references: v.nullish(v.array(jsonObject({ name: v.string(), subject: v.string(), version: integerField })), []),
  latestVersion: optionalInteger,
})

export const schemaRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/schemas',
    permission: 'read',
    operationId: 'listSubjects',
    summary: 'All subjects of the schema registry, each with its newest version',
    responseType: 'SubjectList',
    run: withPermission('READ', async (subjects, _, mayChange): Promise<SubjectList> => {
      const [rows, defaultLevel] = await Promise.all([subjects.list(), subjects.defaultLevel()])
      return { subjects: rows, defaultLevel, mayChange }
    }),
  },
  {
    method: 'GET',
    path: '/api/schemas/{subject}',
    permission: 'read',
    operationId: 'getSubject',
    summary: 'One subject with its versions and its compatibility level',
    responseType: 'SubjectPage',
    run: withPermission('READ', async (subjects, { path }, mayChange): Promise<SubjectPage> => {
      return { ...(await subjects.page(path['subject']!)), mayChange }
    }),
  },
  {
    method: 'GET',
    path: '/api/topics/{topic}/subjects',
    permission: 'read',
    operationId: 'getTopicSubjects',
    summary: 'The newest schemas for the keys and the values of a topic',
    responseType: 'TopicSubjects',
    run: withPermission('READ', async (subjects, { path }, mayChange): Promise<TopicSubjects> => {
      const topic = path['topic']!
      const [key, value] = await Promise.all([subjects.newest(`${topic}-key`), subjects.newest(`${topic}-value`)])
      return { key, value, mayChange }
    }),
  },
  {
    method: 'PATCH',
    path: '/api/schemas/{subject}',
    permission: 'write',
    summary: 'Sets the compatibility `level` of a subject. null restores the global level',
    responseType: 'Done',
    body: NewLevel,
    run: withPermission('WRITE', async (subjects, call) => {
      const subject = call.path['subject']!
      const level = validateInput(NewLevel, call.body).level
      await subjects.setLevel(subject, level)
      return await completeChange(call, 'compatibility changed', { subject, level: level ?? 'default' })
    }),
  },
  {
    method: 'DELETE',
    path: '/api/schemas/{subject}',
    permission: 'write',
    summary: 'Deletes all versions of a subject. Their ids remain valid, so consumers can still read old records',
    responseType: 'Done',
    plan: withPermission('WRITE', async (subjects, { path }) => {
      const { subject, versions } = await subjects.page(path['subject']!)
      return {
        effects: [`Deletes ${countOf(versions.length, 'version')}.`],
        confirmation: subject.name,
        basis: versions,
      }
    }),
    run: withPermission('WRITE', async (subjects, call) => {
      const subject = call.path['subject']!
      if (denialOf('administer', call.access) !== null && (await subjects.hasContract(subject))) {
        authorize(call, 'administer', `Deleting ${subject} would remove its masks and rules`)
      }
      await subjects.delete(subject)
      return await completeChange(call, 'subject deleted', { subject })
    }),
  },
  {
    method: 'POST',
    path: '/api/schemas/{subject}/check',
    permission: 'read',
    summary: `Checks whether the registry would accept ${NEW_SCHEMA_DOC}, without registering it`,
    responseType: 'SchemaVerdict',
    body: SchemaBody,
    run: withPermission('READ', (subjects, { path, body }) => subjects.check(path['subject']!, newSchema(body))),
  },
  {
    method: 'POST',
    path: '/api/schemas/{subject}/versions',
    permission: 'write',
    summary: `Registers ${NEW_SCHEMA_DOC}. Fails with STALE_PLAN if \`latestVersion\` is set and the subject has another one. A new subject has 0`,
    responseType: 'Done',
    body: SchemaBody,
    run: withPermission('WRITE', async (subjects, call) => {
      const subject = call.path['subject']!
      if (denialOf('administer', call.access) !== null && (await subjects.isEncrypted(subject))) {
        authorize(call, 'administer', `A new version of ${subject} decides which fields are encrypted`)
      }
      const expected = validateInput(SchemaBody, call.body).latestVersion
      const latest = expected === null ? null : ((await subjects.newest(subject))?.version ?? 0)
      if (latest !== expected) {
        const cause = expected === 0 ? 'already exists' : `has changed since version ${expected}`
        throw new ApiError(409, 'STALE_PLAN', `The subject ${subject} ${cause}, so nothing was registered`)
      }
      await subjects.register(subject, newSchema(call.body))
      return await completeChange(call, 'schema registered', { subject })
    }),
  },
  {
    method: 'GET',
    path: '/api/schemas/{subject}/versions/{version}',
    permission: 'read',
    operationId: 'getSchemaVersion',
    summary: 'One version of a subject. `version` is a number or `latest`',
    responseType: 'SchemaVersion',
    run: withPermission('READ', (subjects, { path }) => subjects.version(path['subject']!, path['version']!)),
  },
  {
    method: 'GET',
    path: '/api/schemas/{subject}/versions/{version}/types',
    permission: 'read',
    summary: 'A version as TypeScript types',
    responseType: 'SchemaTypeScript',
    run: withPermission('READ', async (subjects, { path }): Promise<SchemaTypeScript> => {
      return { text: await subjects.typeScript(path['subject']!, path['version']!) }
    }),
  },
  {
    method: 'GET',
    path: '/api/schemas/{subject}/versions/{version}/changes',
    permission: 'read',
    summary: 'Compares two versions line by line, and checks whether each can read records written with the other',
    query: { from: 'The version to compare with. Default: the previous version' },
    responseType: 'SchemaChanges',
    run: withPermission('READ', (subjects, { path, query }) =>
      subjects.changes(path['subject']!, query.get('from'), path['version']!),
    ),
  },
]

/** The registry does not know the console's user, so the user's permissions are checked with a broker. */
export async function schemaRights(call: Call): Promise<{ mayRead: boolean; mayWrite: boolean }> {
  if (call.isAdministrator) return { mayRead: true, mayWrite: true }
  const { mayRead, mayWrite } = await fetchTopicRights(call.kafka, SCHEMAS_TOPIC)
  return { mayRead, mayWrite }
}

/** Rejects if the user lacks the permission. Resolves to whether the user may also change schemas. */
export async function checkSchemaRight(call: Call, permission: Permission): Promise<boolean> {
  const { mayRead, mayWrite } = await schemaRights(call)
  if (permission === 'READ' ? mayRead : mayWrite) return mayWrite && denialOf('write', call.access) === null
  throw new ApiError(403, 'NO_SCHEMAS', `This operation requires ${permission} permission on topic ${SCHEMAS_TOPIC}`)
}

function withPermission<T>(
  permission: Permission,
  run: (subjects: Subjects, call: Call, mayChange: boolean) => Promise<T>,
): (call: Call) => Promise<T> {
  return async (call) => {
    const mayWrite = await checkSchemaRight(call, permission)
    if (call.registry === null) throw new ApiError(404, 'NO_REGISTRY', NO_REGISTRY_MESSAGE)
    // The parsers of schemas are large, and most consoles never need them.
    const [library, { topics }] = await Promise.all([import('../schemas/subjects.ts'), call.watcher.latest()])
    try {
      return await run(new library.Subjects(call.registry, (name) => topics.has(name), call.cpu), call, mayWrite)
    } catch (error) {
      throw library.asApiError(error)
    }
  }
}

function newSchema(json: unknown): NewSchema {
  const { type, text, references } = validateInput(SchemaBody, json)
  return { schemaType: type, schema: text, references }
}
