import { readFileSync } from 'node:fs'
import { decodeText } from '@ottla/io-node/text-files'
import { ConfigError } from '@ottla/metadata'
import type { OidcSettings } from '@ottla/server'

/** Returns null for a public client. Throws ConfigError. */
export function readClientSecret({ clientSecretFile }: OidcSettings): string | null {
  if (clientSecretFile === null) return null
  let secret: string
  try {
    secret = decodeText(readFileSync(clientSecretFile), 'the file').trim()
  } catch (error) {
    // The message omits the path, in case the setting contains the secret by mistake.
    const { code, message } = error as NodeJS.ErrnoException
    throw new ConfigError(`oidc.client.secret.file cannot be read (${code ?? message})`)
  }
  if (secret === '') throw new ConfigError('oidc.client.secret.file is empty')
  return secret
}
