import tls, { type ConnectionOptions } from 'node:tls'

/** Adds `ca` to Node's default certificate authorities. */
export function withDefaultAuthorities(ca: NonNullable<ConnectionOptions['ca']>): (string | Buffer)[] {
  // Older versions of Node do not have the function.
  const defaults = (tls as Partial<typeof tls>).getCACertificates?.() ?? tls.rootCertificates
  return [...defaults, ...[ca].flat()]
}
