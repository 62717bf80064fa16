/** What a planned connector needs from the schema registry. */
import { HIDDEN, withUrlCredentials } from '@ottla/base'
import { RegistryClient, SchemaError } from '@ottla/schema'
import type { Plan } from './plan.ts'

const PROBE_TIMEOUT_MS = 5000
const UNAUTHORIZED = 401

/**
 * True if the registry rejects a converter's credentials. Its task would run until the first record. Other
 * errors prove nothing, because the worker may have another network and trust store.
 */
export async function hasRejectedRegistryLogin(plans: readonly Pick<Plan, 'config'>[]): Promise<boolean> {
  const urls = plans.flatMap(({ config }) => ['key', 'value'].flatMap((part) => registryUrlOf(config, part) ?? []))
  for (const url of new Set(urls)) {
    try {
      await new RegistryClient(url, PROBE_TIMEOUT_MS).request('globalConfig', 'GET', '/config')
    } catch (error) {
      if (error instanceof SchemaError && error.status === UNAUTHORIZED) return true
    }
  }
  return false
}

const isUnresolved = (text = ''): boolean => text.includes('${') || text.includes(HIDDEN)

/** Includes the credentials. null without a registry, or if only the worker can resolve the settings. */
function registryUrlOf(config: Plan['config'], part: string): string | null {
  const setting = (name: string): string | undefined => config[`${part}.converter.${name}`]
  const url = setting('schema.registry.url')
  const login = setting('basic.auth.user.info') ?? setting('schema.registry.basic.auth.user.info')
  if (url === undefined || !URL.canParse(url.split(',')[0]!) || [url, login].some(isUnresolved)) {
    return null
  }
  if (login === undefined) return url
  const [name, ...password] = login.split(':')
  return withUrlCredentials(url, name!, password.join(':'))
}
