import { type ApiVersionsResponseApiVersion, apiInfo, createApiVersionsResponseApiVersion } from '@ottla/protocol'
import type { ListenerKind } from './connection-context.ts'

/** Every API of the table by key, with the versions that Kafka announces on such a listener. */
export function offeredApis(
  handlers: ReadonlyMap<number, unknown>,
  listener: ListenerKind,
): readonly ApiVersionsResponseApiVersion[] {
  const list: ApiVersionsResponseApiVersion[] = []
  for (const apiKey of [...handlers.keys()].sort((a, b) => a - b)) {
    const range = apiInfo(apiKey)?.[listener] ?? null
    if (range === null) continue
    list.push(createApiVersionsResponseApiVersion({ apiKey, minVersion: range.min, maxVersion: range.max }))
  }
  return list
}
