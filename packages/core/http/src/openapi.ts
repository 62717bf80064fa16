import type * as v from 'valibot'

/** What the route tables of all services have in common. The same entry serves requests and documents them. */
export interface RouteSpec {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  /** With parameters, such as `/topics/:topic` or `/topics/{topic}`. */
  readonly path: string
  readonly operationId?: string
  readonly summary?: string
  /** The descriptions of the query parameters, by name. */
  readonly query?: Readonly<Record<string, string>>
  /** The descriptions of the request headers, by name. */
  readonly headers?: Readonly<Record<string, string>>
  /** The schema that the route validates its body with. */
  readonly body?: v.GenericSchema
  /** The media types of the body. Default: `application/json`. */
  readonly accepts?: readonly string[]
}

interface ApiSpec<R> {
  readonly title: string
  readonly description?: string
  /** Returns OpenAPI's response objects for the success of a route, by status. */
  readonly responses?: (route: R) => object
  /** The JSON Schema of errors. Default: `error_code` and `message`. */
  readonly errorSchema?: object
  /** The JSON Schemas that responses refer to. */
  readonly schemas?: object
  readonly authSchemes?: readonly ('basic' | 'bearer')[]
}

const ERROR_SCHEMA = { type: 'object', properties: { error_code: { type: 'integer' }, message: { type: 'string' } } }

/** Builds an OpenAPI 3.1 document. The schema converter is loaded on the first call. */
export async function openApiDocument<R extends RouteSpec>(routes: readonly R[], api: ApiSpec<R>): Promise<object> {
  const { toJsonSchema } = await import('@valibot/to-json-schema')
  const { title, description, schemas, errorSchema = ERROR_SCHEMA, authSchemes = ['basic', 'bearer'] } = api
  const paths: Record<string, Record<string, object>> = {}
  for (const route of routes) {
    const { operationId, summary, body, accepts = ['application/json'] } = route
    const path = route.path.replace(/:(\w+)/g, '{$1}')
    // JSON Schema cannot express custom checks and transformations, so they are left out.
    const schema = body && toJsonSchema(body, { target: 'draft-2020-12', errorMode: 'ignore' })
    const successes = api.responses?.(route) ?? { '2XX': { description: 'Success' } }
    paths[path] ??= {}
    paths[path][route.method.toLowerCase()] = {
      operationId,
      summary,
      parameters: parametersOf(path, route),
      requestBody: schema && { content: Object.fromEntries(accepts.map((type) => [type, { schema }])) },
      responses: { ...successes, default: { $ref: '#/components/responses/Error' } },
    }
  }
  return {
    openapi: '3.1.0',
    info: { title, version: '1', description },
    security: [{}, ...authSchemes.map((scheme) => ({ [scheme]: [] }))],
    paths,
    components: {
      schemas,
      securitySchemes: Object.fromEntries(authSchemes.map((scheme) => [scheme, { type: 'http', scheme }])),
      responses: { Error: { description: 'Failure', content: { 'application/json': { schema: errorSchema } } } },
    },
  }
}

function parametersOf(path: string, { query = {}, headers = {} }: RouteSpec): object[] {
  const schema = { type: 'string' }
  return [
    ...Array.from(path.matchAll(/\{(\w+)\}/g), ([, name]) => ({ name, in: 'path', required: true, schema })),
    ...Object.entries(query).map(([name, description]) => ({ name, in: 'query', description, schema })),
    ...Object.entries(headers).map(([name, description]) => ({ name, in: 'header', description, schema })),
  ]
}
