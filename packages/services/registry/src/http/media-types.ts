/** Content negotiation. */
import { RegistryError } from '../errors.ts'

const RESPONSE_TYPES = [
  'application/vnd.schemaregistry.v1+json',
  'application/vnd.schemaregistry+json',
  'application/json',
] as const
const REQUEST_TYPES: ReadonlySet<string> = new Set([...RESPONSE_TYPES, 'application/octet-stream'])

/** Returns the type of the response. Throws RegistryError if the client accepts none. */
export function responseType(accept: string | undefined): string {
  const requested = (accept ?? '*/*')
    .split(',')
    .map((part) => {
      const [type = '', ...parameters] = part.split(';').map((text) => text.trim().toLowerCase())
      const weight = parameters.find((parameter) => parameter.startsWith('q='))
      return { type, weight: weight === undefined ? 1 : Number(weight.slice(2)) }
    })
    .sort((a, b) => b.weight - a.weight)
  for (const { type } of requested) {
    const found = RESPONSE_TYPES.find((candidate) => candidate === type)
    if (found !== undefined) return found
    if (type === '*' || type.startsWith('*/') || type === 'application/*') return RESPONSE_TYPES[0]
  }
  throw new RegistryError(406, 'HTTP 406 Not Acceptable')
}

/** Returns the text of a body. Throws RegistryError if its type is not JSON. */
export function bodyText(bytes: Buffer, contentType: string | undefined): string {
  const [type = '', ...parameters] = (contentType ?? RESPONSE_TYPES[2])
    .split(';')
    .map((text) => text.trim().toLowerCase())
  if (!REQUEST_TYPES.has(type)) throw new RegistryError(415, 'HTTP 415 Unsupported Media Type')
  const charset = parameters.find((parameter) => parameter.startsWith('charset='))?.slice('charset='.length) ?? 'utf-8'
  try {
    return new TextDecoder(charset.replaceAll('"', '')).decode(bytes)
  } catch {
    throw new RegistryError(415, `unsupported charset "${charset}"`)
  }
}
