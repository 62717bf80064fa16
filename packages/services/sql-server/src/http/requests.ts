/** Turns an authenticated request into a `Call`, and reads its body. */
import { anyObject, type Context, parseJsonBody, readBody, validateInput } from '@ottla/http'
import type { Caller } from '@ottla/service-kit'
import { type Environment, withSetting } from '@ottla/sql'
import * as v from 'valibot'
import type { Call } from '../call.ts'
import { ServerError } from '../errors.ts'
import type { SqlServer } from '../server.ts'
import { resolveAuthor } from '../statements/authors.ts'

export const MAX_BODY_BYTES: number = 1024 * 1024

export type SqlContext = Context<object, Caller>

export async function withCall<T>(c: SqlContext, server: SqlServer, work: (call: Call) => Promise<T>): Promise<T> {
  const { outgoing, onChange } = c.env
  const caller = c.get('user')
  const ended = new AbortController()
  const end = (reason: Error): void => ended.abort(reason)
  const onClose = (): void => end(new ServerError(40_000, 'the client has closed the connection'))
  if (outgoing.destroyed) onClose()
  else outgoing.once('close', onClose)
  caller.onEnd.add(end)
  try {
    const { kafka, registry, producer } = caller
    return await work({
      server,
      caller,
      author: await resolveAuthor(caller),
      environment: {
        kafka,
        registry: registry!,
        isRegistryConfigured: server.options.isRegistryConfigured,
        producer,
        responseBudget: caller.responseBudget,
        cpu: server.cpuOf(caller.principal),
        runner: server.options.kafka,
        currentCatalog: () => server.log.catalog,
        onProblem: () => {},
      },
      signal: ended.signal,
      onChange: (type, commandId) => onChange?.(`SQL ${type}`, 'SQL', commandId),
    })
  } finally {
    caller.onEnd.delete(end)
  }
}

export async function readJsonBody<T>(
  c: SqlContext,
  { server }: Call,
  schema: v.GenericSchema<unknown, T>,
): Promise<T> {
  const timeout = { clock: server.options.clock, ms: server.limits.clientTimeoutMs }
  return validateInput(schema, parseJsonBody(await readBody(c.env, { maxBytes: MAX_BODY_BYTES, timeout })))
}

export const Properties: v.GenericSchema<unknown, Readonly<Record<string, unknown>>> = v.nullish(anyObject, {})
/** In the form that `parseScript` expects. */
export const Variables: v.GenericSchema<unknown, Map<string, string>> = v.pipe(
  Properties,
  v.check(
    (all) => Object.values(all).every((value) => typeof value !== 'object'),
    'must contain only strings, numbers and booleans',
  ),
  v.transform((all) => new Map(Object.entries(all).map(([name, value]) => [name.toUpperCase(), String(value)]))),
)

/** Returns the request context with these settings and the latest catalog. */
export async function withProperties(
  call: Call,
  properties: Readonly<Record<string, unknown>>,
  onWarning?: (message: string) => void,
): Promise<Call> {
  let environment: Environment = call.environment
  for (const [name, value] of Object.entries(properties)) {
    environment = withSetting(
      environment,
      { name, value: typeof value === 'string' ? value : JSON.stringify(value) },
      onWarning,
    )
  }
  await call.server.log.catchUp()
  return { ...call, environment }
}
