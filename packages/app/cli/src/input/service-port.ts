/** TLS options for services that listen on a non-loopback address. */

import { isLoopback } from '@ottla/base'
import { CliError } from '@ottla/host/process'
import { readTextFile } from '@ottla/io-node/text-files'

export interface ServicePortOptions {
  readonly certificate?: string
  readonly allowPlaintext?: boolean
}

/** Resolves to the certificate and its private key, or to undefined for HTTP without TLS. Rejects with CliError. */
export async function serviceTls(
  host: string,
  { certificate, allowPlaintext = false }: ServicePortOptions,
): Promise<{ readonly cert: string; readonly key: string } | undefined> {
  if (certificate === undefined) {
    if (isLoopback(host) || allowPlaintext) return undefined
    throw new CliError(
      `remote clients would reach ${host} without TLS: specify a certificate with --certificate, or use --allow-plaintext`,
      { exitCode: 2 },
    )
  }
  const pem = await readTextFile(certificate).catch((error: Error) => {
    throw new CliError(`--certificate: ${error.message}`, { cause: error, exitCode: 2 })
  })
  return { cert: pem, key: pem }
}
