import { KafkaJSNonRetriableError } from './errors.ts'
import type { KafkaConfig } from './types/client.ts'

/** The names under which other clients enable or configure TLS: `tls`, `useSsl`, `ssl.ca.location`, and so on. */
const TLS_OPTION = /^(?:(?:use|enable)[._-]?)?(?:tls|ssl)/i
const PROTOCOL_OPTION = /^security[._-]?protocol$/i
/** A flag may be a string from the environment. */
const DISABLED_VALUES = /^(?:false|0|no|off)$/i

/** A socket factory may add TLS by itself. */
export function isPlaintext({ ssl, socketFactory }: KafkaConfig): boolean {
  return !ssl && socketFactory === undefined
}

/**
 * KafkaJS ignores unknown options, and applications rely on that. The one exception here is an option that asks for
 * TLS while the connection would have none, because the credentials would be sent in plaintext.
 */
export function checkTlsIsNotIgnored(config: KafkaConfig): void {
  if (!isPlaintext(config)) return
  checkSection(config, config, '')
  if (config.sasl) checkSection(config, config.sasl, 'sasl.')
}

function checkSection(config: KafkaConfig, section: object, prefix: string): void {
  for (const [name, value] of Object.entries(section)) {
    const asksForTls = PROTOCOL_OPTION.test(name)
      ? /ssl$/i.test(String(value))
      : TLS_OPTION.test(name) && Boolean(value) && !(typeof value === 'string' && DISABLED_VALUES.test(value))
    // With `ssl: false`, the application has decided, and leftovers such as `sslCaPath` are harmless.
    if (!asksForTls || (config.ssl === false && name !== 'tls')) continue
    throw new KafkaJSNonRetriableError(
      `KafkaJS has no option \`${prefix}${name}\`, and would connect without TLS. Did you mean ssl?`,
    )
  }
}
