/** An address for `fetch`, which refuses one with a name and a password. */
export interface WebAddress {
  /** Without authentication. */
  readonly url: string
  /** For messages. The rest of an address can have secrets. */
  readonly host: string
  /** The header for the credentials in `https://name:password@host`. null if the address has none. */
  readonly authorization: string | null
}

/** Throws TypeError if it is no address. */
export function webAddress(text: string): WebAddress {
  const url = new URL(text)
  const login = `${decodeURIComponent(url.username)}:${decodeURIComponent(url.password)}`
  url.username = ''
  url.password = ''
  const authorization = login === ':' ? null : `Basic ${Buffer.from(login).toString('base64')}`
  return { url: url.href, host: url.host, authorization }
}
