import { type SecurityContext, settledWithin } from '@ottla/base'
import { type ControlResources, DEFAULT_CONTROL_RESOURCES } from '@ottla/base/system-topics'
import { DescribeClusterRequestType, SECURITY_CONTEXT_TAG } from '@ottla/protocol'
import { KafkaError } from '../errors.ts'
import { anyBroker } from './destination.ts'
import type { CallOptions, Engine } from './engine.ts'

const MAX_AGE_MS = 60_000
/** After this wait, the previous names are used until the refresh completes. */
const REFRESH_WAIT_MS = 1000

/** Resolves to null if the broker is not Ottla. Rejects with a KafkaError. */
export async function fetchSecurityContext(
  engine: Engine,
  options: CallOptions<unknown> = {},
): Promise<SecurityContext | null> {
  const body = DescribeClusterRequestType.create({
    unknownTags: [{ tag: SECURITY_CONTEXT_TAG, data: Buffer.alloc(0) }],
  })
  try {
    const { unknownTags } = await engine.call(DescribeClusterRequestType, body, anyBroker, options)
    const field = unknownTags?.find(({ tag }) => tag === SECURITY_CONTEXT_TAG)
    return field === undefined ? null : (JSON.parse(field.data.toString()) as SecurityContext)
  } catch (error) {
    if (error instanceof KafkaError && error.code === 'UNSUPPORTED_VERSION') return null
    throw error
  }
}

const cache = new WeakMap<Engine, { readonly names: Promise<ControlResources>; readonly expiresAtMs: number }>()

/** The custom control topics and groups, cached for a minute. Rejects with a KafkaError if they are unknown. */
export function fetchControlResources(engine: Engine): Promise<ControlResources> {
  const nowMs = engine.world.clock.monotonic()
  const cached = cache.get(engine)
  if (cached !== undefined && nowMs < cached.expiresAtMs) return cached.names
  const names = refresh(engine, cached?.names)
  cache.set(engine, { names, expiresAtMs: nowMs + MAX_AGE_MS })
  names.catch(() => cache.delete(engine))
  return names
}

async function refresh(engine: Engine, previous: Promise<ControlResources> | undefined): Promise<ControlResources> {
  const names = { ...((await previous) ?? DEFAULT_CONTROL_RESOURCES) }
  const fetched = fetchSecurityContext(engine).then((context) => {
    // In a mixed cluster, a response from Apache Kafka must not erase the known names.
    if (context === null) return
    names.topics = new Set(context.controlTopics)
    names.groups = new Set(context.controlGroups)
  })
  await (previous === undefined ? fetched : settledWithin(engine.world.clock, REFRESH_WAIT_MS, fetched))
  return names
}
