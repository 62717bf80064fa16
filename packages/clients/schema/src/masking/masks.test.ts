import { expect, it } from 'vitest'
import { SchemaError } from '../format.ts'
import { formats } from '../formats.ts'
import { RegistryClient } from '../serde/registry-client.ts'
import { MASKED } from './mask.ts'
import { type MaskSource, Masks } from './masks.ts'

const PLAIN_ID = 0
const TAGGED_ID = 1
const SCHEMAS = [{}, { 'confluent:tags': ['PII'] }].map((email) => ({
  schemaType: 'JSON',
  schema: formats['JSON']!.parse(JSON.stringify({ properties: { email } }), []),
}))
const VISIBLE = { email: 'a' }
const REDACTED = { email: MASKED }
const VERSIONS = '/subjects/users-value/versions'

function setUp() {
  const time = { nowMs: 0, latencyMs: 0 }
  const responses = new Map<string, unknown>()
  const client = {
    async call(_method: string, path: string) {
      time.nowMs += time.latencyMs
      const response = responses.get(path) ?? failure(404)
      if (response instanceof Error) throw response
      return response
    },
    byId: async (id: number) => SCHEMAS[id],
    schema: async ({ id }: { id: number }) => SCHEMAS[id],
  }
  const masks = new Masks(Object.assign(new RegistryClient('http://registry'), client), () => time.nowMs)
  const register = (subject: string, ids: number[]): void => {
    const path = `/subjects/${subject}/versions`
    const versions = ids.map((_, index) => index + 1)
    responses.set(path, versions)
    for (const version of versions) responses.set(`${path}/${version}`, { id: ids[version - 1] })
  }
  const show = async (source: Partial<MaskSource> = {}): Promise<unknown> =>
    (await masks.of({ topics: ['users'], part: 'value', schema: null, ...source })).apply(VISIBLE, null)
  return { time, responses, register, show }
}

function failure(status: number): SchemaError {
  return new SchemaError('REGISTRY_FAILED', 'failed', status)
}

it.each([
  ['a new version', [PLAIN_ID, TAGGED_ID]],
  ['a recreated subject', [TAGGED_ID]],
])('applies the tag of %s once the cache expires', async (_name, ids) => {
  const { time, register, show } = setUp()
  register('users-value', [PLAIN_ID])
  expect(await show()).toEqual(VISIBLE)
  register('users-value', ids)
  expect(await show()).toEqual(VISIBLE)
  time.nowMs += 2000
  expect(await show()).toEqual(REDACTED)
})

it.each<[string, Partial<MaskSource>, Partial<MaskSource>]>([
  ['writer schemas', { schema: { id: PLAIN_ID } }, { schema: { id: TAGGED_ID } }],
  ['records with and without a schema', {}, { schema: { id: TAGGED_ID } }],
  ['topics', {}, { topics: ['people'] }],
  ['a record and a dead letter', {}, { topics: ['users', 'people'] }],
])('does not share a cached mask between %s', async (_name, untagged, tagged) => {
  const { register, show } = setUp()
  register('people-value', [TAGGED_ID])
  // Only a source that was found in the cache is remembered as the last one.
  expect([await show(untagged), await show(untagged)]).toEqual([VISIBLE, VISIBLE])
  expect(await show(tagged)).toEqual(REDACTED)
})

it('keeps the last mask after a failed request, but not after an unusable response', async () => {
  const { time, responses, register, show } = setUp()
  register('users-value', [TAGGED_ID])
  expect(await show()).toEqual(REDACTED)
  responses.set(VERSIONS, failure(500))
  time.nowMs += 2000
  expect(await show()).toEqual(REDACTED)
  responses.set(VERSIONS, new SchemaError('TOO_COMPLEX', 'too complex'))
  time.nowMs += 2000
  expect(await show()).toBe(MASKED)
})

it('applies the tags of other subjects that contain the writer schema', async () => {
  const { responses, register, show } = setUp()
  register('people', [PLAIN_ID, TAGGED_ID])
  responses.set(`/schemas/ids/${PLAIN_ID}/subjects?deleted=true`, ['people'])
  expect(await show({ schema: { id: PLAIN_ID } })).toEqual(REDACTED)
})

it('ignores the tags of other topics with the writer schema, unless only one has it', async () => {
  const { time, responses, register, show } = setUp()
  const subjects = `/schemas/ids/${PLAIN_ID}/subjects?deleted=true`
  register('people-value', [PLAIN_ID, TAGGED_ID])
  responses.set(subjects, ['people-value'])
  expect(await show({ schema: { id: PLAIN_ID } })).toEqual(REDACTED)
  responses.set(subjects, ['people-value', 'users-value'])
  time.nowMs += 2000
  expect(await show({ schema: { id: PLAIN_ID } })).toEqual(VISIBLE)
})

it('hides records without a schema if the registry has never responded', async () => {
  const { responses, show } = setUp()
  responses.set('/subjects/users-value/versions', failure(503))
  expect(await show()).toBe(MASKED)
})

it('trusts the declared subjects only for a record without a schema, and until the registry has responded', async () => {
  const { register, show } = setUp()
  const declaredSubjects = new Set(['people-value'])
  register('users-value', [TAGGED_ID])
  expect(await show({ declaredSubjects })).toEqual(VISIBLE)
  expect(await show({ declaredSubjects, schema: { id: PLAIN_ID } })).toEqual(REDACTED)
  expect(await show({ declaredSubjects })).toEqual(REDACTED)
})

it.each([
  ['forbidden', failure(403)],
  ['unavailable', failure(500)],
  ['malformed', ''],
])('hides the whole value while the list of versions is %s', async (_name, response) => {
  const { time, responses, register, show } = setUp()
  responses.set(VERSIONS, response)
  expect(await show({ schema: { id: PLAIN_ID } })).toBe(MASKED)
  register('users-value', [PLAIN_ID])
  time.nowMs += 2000
  expect(await show({ schema: { id: PLAIN_ID } })).toEqual(VISIBLE)
})

it('hides the whole value if there are too many subjects or versions to inspect', async () => {
  const { register, show } = setUp()
  register(
    'users-value',
    Array.from({ length: 1001 }, () => PLAIN_ID),
  )
  expect(await show()).toBe(MASKED)
  expect(await show({ topics: Array.from({ length: 201 }, (_, index) => `t${index}`) })).toBe(MASKED)
})
