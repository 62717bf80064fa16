/** Describes the API for applications and for people (OpenAPI 3.1). */
import { jsonObject, openApiDocument } from '@ottla/http'
import { schemas } from '../generated/schemas.ts'
import { PREVIEW_DOC } from '../http/plan.ts'
import type { Route } from '../http/route.ts'

const SUCCESS_SCHEMA = { type: 'object', description: 'The change was applied.' }

export function openApi(routes: readonly Route[]): Promise<object> {
  // Every change must be sent as JSON, even if it has no fields.
  const withBodies = routes.map((route) => ({
    ...(route.method !== 'GET' && { body: jsonObject({}) }),
    ...route,
    ...(route.plan && { query: { ...route.query, preview: PREVIEW_DOC } }),
  }))
  return openApiDocument(withBodies, {
    title: 'Ottla console',
    description:
      'A 64-bit integer is a string, because JSON numbers lose precision above 2^53. Times are epoch milliseconds.',
    schemas: { ...schemas, Done: SUCCESS_SCHEMA, Description: { type: 'object' } },
    errorSchema: { $ref: '#/components/schemas/ApiFailure' },
    authSchemes: ['basic'],
    responses: ({ responseType, isStream = false }) => {
      const type = isStream ? 'application/x-ndjson' : 'application/json'
      return {
        200: {
          description: 'Success',
          content: { [type]: { schema: { $ref: `#/components/schemas/${responseType}` } } },
        },
      }
    },
  })
}
