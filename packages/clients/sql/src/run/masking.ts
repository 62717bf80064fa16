/** Decides for a statement whether tagged fields are masked. */
import type { Kafka } from '@ottla/client'
import { hasNoSchemas, unmaskRefusal } from '@ottla/client/internal'
import { Masks, type RegistryClient } from '@ottla/schema'
import { SqlError } from '../errors.ts'
import type { Select } from '../language/syntax.ts'

/** Resolves to null with `unmask`. Throws SqlError if the user may not unmask each topic of the query. */
export async function masksFor(
  { engine }: Kafka,
  { from, joins }: Select,
  registry: RegistryClient,
  unmask: boolean,
): Promise<Pick<Masks, 'of'> | null> {
  if (!unmask) {
    const masks = new Masks(registry, () => engine.world.clock.monotonic())
    const cluster = { hasNoSchemas: await hasNoSchemas(engine) }
    return { of: (source) => masks.of({ ...source, ...cluster }) }
  }
  for (const topic of new Set([from.topic, ...joins.map(({ source }) => source.topic)])) {
    const refusal = await unmaskRefusal(engine, topic)
    if (refusal !== null) throw new SqlError(`you may not see tagged fields: ${refusal}`)
  }
  return null
}

/** `create` must write neither masks as values, nor tagged fields without the permission. */
export function refuseCopy(topic: string): never {
  throw new SqlError(
    `${topic} may have tagged fields, and the new topic would have them without their tags. To allow that, add --unmask`,
  )
}
