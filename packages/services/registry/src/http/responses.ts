import type { Settings, Version } from '../entities.ts'
import type { Call } from './call.ts'

/** The fields of a schema. AVRO and empty fields are left out, as clients expect it. */
export function schemaResponse({ registry, query }: Call, version: Version): object {
  const { schemaType, references, metadata, ruleSet } = version
  return {
    ...(schemaType === 'AVRO' ? {} : { schemaType }),
    ...(references.length === 0 ? {} : { references }),
    ...(metadata === null ? {} : { metadata }),
    ...(ruleSet === null ? {} : { ruleSet }),
    schema: registry.catalog.textOf(version, query.get('format')),
  }
}

export function versionResponse(call: Call, stored: Version): object {
  const { subject, version, id, guid, timestamp, deleted } = stored
  return { subject, version, id, guid, ...schemaResponse(call, stored), ts: timestamp, ...(deleted ? { deleted } : {}) }
}

/** Requests call the level `compatibility`, and GET responses call it `compatibilityLevel`. */
export function echoedSettings({ compatibilityLevel, ...others }: Settings): object {
  return { ...(compatibilityLevel === undefined ? {} : { compatibility: compatibilityLevel }), ...others }
}
