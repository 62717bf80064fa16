/** The OpenAPI document. It is made from the routes and from the schemas that check their bodies. */
import type { Route } from './route.ts'

/** The parts of valibot's schemas that the routes use. */
interface Described {
  readonly type: string
  readonly entries?: Readonly<Record<string, Described>>
  readonly item?: Described
  readonly wrapped?: Described
  readonly options?: readonly unknown[]
  readonly pipe?: readonly { readonly type: string; readonly requirement?: unknown }[]
}

const ERROR = {
  description: 'The first three digits of `error_code` are the status.',
  content: {
    'application/json': {
      schema: { type: 'object', properties: { error_code: { type: 'integer' }, message: { type: 'string' } } },
    },
  },
}
const TOKEN = { token: 'A token from `POST /tokens`, for clients that cannot set `Authorization`.' }
const LIMITS: Readonly<Record<string, string>> = {
  min_value: 'minimum',
  max_value: 'maximum',
  min_length: 'minItems',
  max_length: 'maxItems',
}

export function openApi(routes: readonly Route[]): object {
  const paths: Record<string, Record<string, object>> = {}
  for (const route of routes) {
    const path = route.path.replace(/:(\w+)/g, '{$1}')
    paths[path] = { ...paths[path], [route.method.toLowerCase()]: operationOf(route) }
  }
  const securitySchemes = { basic: { type: 'http', scheme: 'basic' }, bearer: { type: 'http', scheme: 'bearer' } }
  return {
    openapi: '3.1.0',
    info: { title: 'Ottla gateway', version: '1' },
    security: [{}, { basic: [] }, { bearer: [] }],
    paths,
    components: { securitySchemes, responses: { Error: ERROR } },
  }
}

function operationOf(route: Route): object {
  const { path, summary, body, example, accepts = ['application/json'], type = 'application/json' } = route
  const schema = { type: 'string' }
  const optional = (place: string, all: object = {}): object[] =>
    Object.entries(all).map(([name, description]: [string, unknown]) => ({ name, in: place, description, schema }))
  const parameters = [
    ...Array.from(path.matchAll(/:(\w+)/g), ([, name]) => ({ name, in: 'path', required: true, schema })),
    ...optional('query', { ...route.query, ...(route.takesTokens === true && TOKEN) }),
    ...optional('header', route.headers),
  ]
  const content = body && Object.fromEntries(accepts.map((one) => [one, { schema: jsonSchemaOf(body) }]))
  const success =
    example === undefined
      ? { 204: { description: 'Done.' } }
      : { 200: { description: 'Done.', content: { [type]: { example } } } }
  const responses = { ...success, default: { $ref: '#/components/responses/Error' } }
  return { summary, parameters, ...(content && { requestBody: { content } }), responses }
}

function jsonSchemaOf({ type, entries, item, wrapped, options, pipe = [] }: Described): object {
  if (wrapped !== undefined) return jsonSchemaOf(wrapped)
  if (type === 'unknown' || type === 'custom') return {}
  if (type === 'picklist') return { enum: options }
  if (type === 'union') return { anyOf: (options as Described[]).map(jsonSchemaOf) }
  if (entries !== undefined) {
    const all = Object.entries(entries)
    const properties = Object.fromEntries(all.map(([name, one]) => [name, jsonSchemaOf(one)]))
    const required = all.filter(([, one]) => one.wrapped === undefined).map(([name]) => name)
    return { type: 'object', properties, required, additionalProperties: false }
  }
  const limits = pipe.flatMap((one) => (one.type in LIMITS ? [[LIMITS[one.type]!, one.requirement] as const] : []))
  const name = pipe.some((one) => one.type === 'integer') ? 'integer' : type
  return { type: name, ...(item && { items: jsonSchemaOf(item) }), ...Object.fromEntries(limits) }
}
