/** Describes the API for applications and for people (OpenAPI 3.1). */
import { schemas } from '../generated/schemas.ts'
import type { Route } from '../http/route.ts'

const DONE = { type: 'object', description: 'The change is made.' }

export function openApi(routes: readonly Route[]): object {
  const paths: Record<string, Record<string, object>> = {}
  for (const route of routes) {
    paths[route.path] ??= {}
    paths[route.path]![route.method.toLowerCase()] = operationOf(route)
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'Ottla console',
      version: '1',
      description:
        'A 64-bit integer is a string, because JSON numbers lose digits from 2^53 on. Times are ms since 1970.',
    },
    paths,
    components: { schemas: { ...schemas, Done: DONE, Description: { type: 'object' } } },
  }
}

function operationOf({ method, path, summary, query = {}, answer, isStream = false }: Route): object {
  const names = [...path.matchAll(/\{(\w+)\}/g)].map(([, name]) => name!)
  const schema = { $ref: `#/components/schemas/${answer}` }
  const failure = { 'application/json': { schema: { $ref: '#/components/schemas/ApiFailure' } } }
  return {
    summary,
    parameters: [
      ...names.map((name) => ({ name, in: 'path', required: true, schema: { type: 'string' } })),
      ...Object.entries(query).map(([name, description]) => ({
        name,
        in: 'query',
        description,
        schema: { type: 'string' },
      })),
    ],
    ...(method === 'GET' ? {} : { requestBody: { content: { 'application/json': { schema: { type: 'object' } } } } }),
    responses: {
      200: isStream
        ? { description: 'One object in each line', content: { 'application/x-ndjson': { schema } } }
        : { description: 'OK', content: { 'application/json': { schema } } },
      default: { description: 'Why it is not possible', content: failure },
    },
  }
}
