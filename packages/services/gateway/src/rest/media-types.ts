/** The REST Proxy's media types. Those for records include the embedded format. */
import { GatewayError } from '../errors.ts'
import type { Exchange } from '../http/exchange.ts'
import type { Route } from '../http/route.ts'

export const V2_MEDIA_TYPE = 'application/vnd.kafka.v2+json'
export const EMBEDDED_FORMATS = ['binary', 'json', 'string', 'avro', 'jsonschema', 'protobuf'] as const
export type EmbeddedFormat = (typeof EMBEDDED_FORMATS)[number]

/** The registry's names for the formats with a schema. */
export const SCHEMA_TYPES: Readonly<Record<string, string | undefined>> = {
  avro: 'AVRO',
  jsonschema: 'JSON',
  protobuf: 'PROTOBUF',
}

const KAFKA_TYPE = /^application\/vnd\.kafka(?:\.(binary|json|string|avro|jsonschema|protobuf))?(?:\.v[12])?\+json$/
const ANY_JSON = /^(?:application|\*)\/(?:json|\*)$/

export function mediaTypeOf(format: EmbeddedFormat): string {
  return `application/vnd.kafka.${format}.v2+json`
}

/** Defaults to `binary`. Throws GatewayError 415. */
export function requestFormat({ incoming }: Exchange): EmbeddedFormat {
  const type = stripParameters(incoming.headers['content-type'] ?? 'application/json')
  if (type === 'application/json' || type === 'application/octet-stream') return 'binary'
  const match = KAFKA_TYPE.exec(type)
  if (match === null) throw new GatewayError(415, `Content-Type must have the form ${mediaTypeOf('json')}`)
  return (match[1] ?? 'binary') as EmbeddedFormat
}

/** Throws GatewayError 406 unless the caller accepts JSON, and `format` if it is given. */
export function checkAccept({ incoming }: Exchange, format: EmbeddedFormat | null): void {
  const types = (incoming.headers.accept ?? '*/*').split(',').map(stripParameters)
  if (types.some((type) => ANY_JSON.test(type))) return
  const formats = types.map((type) => KAFKA_TYPE.exec(type)).filter((match) => match !== null)
  if (formats.length === 0) throw new GatewayError(406, `Accept must include ${V2_MEDIA_TYPE} or application/json`)
  if (format === null || formats.some(([, named = format]) => named === format)) return
  throw new GatewayError(40_601, `This consumer uses the ${format} format. Accept must include ${mediaTypeOf(format)}`)
}

/** Gives routes the media type of version 2. */
export function withV2MediaType(routes: readonly Route[]): Route[] {
  return routes.map((route) => ({
    type: V2_MEDIA_TYPE,
    accepts: [V2_MEDIA_TYPE],
    ...route,
    handle: (exchange) => {
      checkAccept(exchange, null)
      return route.handle(exchange)
    },
  }))
}

function stripParameters(type: string): string {
  return type.split(';', 1)[0]!.trim().toLowerCase()
}
