/** What happens to each request before its route: the login, the check of the cluster, and its body. */
import { credentialsOf } from '@ottla/gateway/callers'
import { anyObject, type Context, checked, readBody } from '@ottla/http'
import { type Environment, withSetting } from '@ottla/sql'
import { CLUSTER_HEADER } from '@ottla/sql/client'
import * as v from 'valibot'
import type { Call } from '../call.ts'
import { ServerError } from '../errors.ts'
import type { SqlServer } from '../server.ts'

export const MAX_BODY_BYTES: number = 1024 * 1024

/** What the audit log of `ottla dev` passes in. */
export interface Bindings {
  readonly onChange?: (api: string, type: string, name: string) => void
}

export async function withCall<T>(
  c: Context<Bindings>,
  server: SqlServer,
  work: (call: Call) => Promise<T>,
): Promise<T> {
  const { incoming, outgoing, onChange } = c.env
  const { callers, clusterId, options } = server
  const wanted = c.req.header(CLUSTER_HEADER) ?? clusterId
  if (wanted !== clusterId)
    throw new ServerError(40_900, `this SQL server belongs to the cluster ${clusterId}, not to ${wanted.slice(0, 100)}`)
  const credentials = credentialsOf(incoming)
  if (callers.needsLogin && credentials === null) outgoing.setHeader('www-authenticate', 'Basic realm="Ottla"')
  const ended = new AbortController()
  const end = (reason: Error): void => ended.abort(reason)
  outgoing.once('close', () => end(new ServerError(40_000, 'the client has closed the connection')))
  using caller = await callers.acquire(credentials, options.hostOf(incoming))
  caller.onEnd.add(end)
  try {
    const { kafka, registry, producer } = caller
    return await work({
      server,
      caller,
      environment: { kafka, registry: registry!, producer, runner: options.kafka, onProblem: () => {} },
      signal: ended.signal,
      onChange: (type, commandId) => onChange?.(`SQL ${type}`, 'SQL', commandId),
    })
  } finally {
    caller.onEnd.delete(end)
  }
}

export async function bodyOf<T>(
  c: Context<Bindings>,
  { server }: Call,
  schema: v.GenericSchema<unknown, T>,
): Promise<T> {
  const timer = server.options.clock.schedule(server.limits.clientTimeoutMs, () => c.env.incoming.destroy())
  const bytes = await readBody(c, MAX_BODY_BYTES).finally(() => timer.cancel())
  try {
    return checked(schema, JSON.parse(bytes.toString()))
  } catch (error) {
    throw error instanceof SyntaxError ? new ServerError(40_000, 'the body must be JSON') : error
  }
}

export const Properties: v.GenericSchema<unknown, Readonly<Record<string, unknown>>> = v.nullish(anyObject, {})
/** As `parseScript` takes them. */
export const Variables: v.GenericSchema<unknown, Map<string, string>> = v.pipe(
  Properties,
  v.check(
    (all) => Object.values(all).every((value) => typeof value !== 'object'),
    'must have only strings, numbers and booleans',
  ),
  v.transform((all) => new Map(Object.entries(all).map(([name, value]) => [name.toUpperCase(), String(value)]))),
)

/** The call with these settings, and with the newest catalog. */
export async function prepared(call: Call, properties: Readonly<Record<string, unknown>>): Promise<Call> {
  let environment: Environment = call.environment
  for (const [name, value] of Object.entries(properties))
    environment = withSetting(environment, { name, value: typeof value === 'string' ? value : JSON.stringify(value) })
  await call.server.log.catchUp()
  return { ...call, environment }
}
