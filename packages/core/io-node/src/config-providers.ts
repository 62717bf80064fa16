/** Config providers with RE2 allowlists. The client uses `config-resolver` directly, to keep RE2 out of bundles. */
import { type Properties, resolveReferences } from './config-resolver.ts'

export { hasProvider, readConfigBytes, readConfigFile, redactResolvedValues } from './config-resolver.ts'

/**
 * Resolves properties written by the operator, using the providers that they declare themselves. A provider without an
 * allowlist may read everything. Rejects with a ConfigProviderError unless every reference can be resolved.
 */
export async function resolveOwnReferences(properties: Properties): Promise<Map<string, string>> {
  return await resolveReferences(properties, {
    declarations: properties,
    source: 'the settings',
    isTrusted: true,
    matches,
  })
}

/**
 * Resolves properties chosen by a remote user, using only the providers in the operator's `declarations`, which error
 * messages call `source`. A provider without an allowlist reads nothing. A reference to an undeclared provider is kept
 * unless it would be a credential, because connectors use the same syntax for templates. Rejects with a
 * ConfigProviderError.
 */
export async function resolveUntrustedReferences(
  properties: Properties,
  declarations: Properties,
  source: string,
): Promise<Map<string, string>> {
  return await resolveReferences(properties, { declarations, source, isTrusted: false, matches })
}

async function matches(pattern: string, name: string): Promise<boolean> {
  const { Pattern } = await import('@ottla/base/pattern')
  return Pattern.ofConfig(pattern).matches(name)
}
