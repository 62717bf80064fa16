import { getCiphers } from 'node:tls'
import { ConfigError } from '@ottla/metadata'

export function isObsoleteCipherSuite(name: string): boolean {
  return /_(?:3DES|DES|DES40|RC4|NULL|anon|ECDH|DSS)_|_SCSV$/.test(name)
}

/** Converts Java cipher suite names, such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, to an OpenSSL cipher list. */
export function cipherList(names: readonly string[]): string | undefined {
  if (names.length === 0) return undefined
  const supported = new Set(getCiphers())
  const current = names.filter((name) => !isObsoleteCipherSuite(name))
  if (current.length === 0) {
    throw ConfigError.invalid('ssl.cipher.suites', names[0]!, 'Ottla does not support this cipher suite: replace it')
  }
  return current
    .map((name) => {
      const translated = opensslName(name)
      if (supported.has(translated.toLowerCase())) return translated
      throw ConfigError.invalid('ssl.cipher.suites', name, 'Ottla does not support this cipher suite: remove it')
    })
    .join(':')
}

function opensslName(name: string): string {
  // The suites of TLS 1.3 have the same names everywhere.
  if (!name.includes('_WITH_')) return name
  return name
    .replace(/^TLS_(RSA_WITH_)?/, '')
    .replace('_WITH_', '_')
    .replace(/AES_(\d+)_CBC/, 'AES$1')
    .replace(/AES_(\d+)/, 'AES$1')
    .replace(/(POLY1305)_SHA256$/, '$1')
    .replaceAll('_', '-')
}
