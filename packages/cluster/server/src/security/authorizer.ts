import { type Logger, splitList } from '@ottla/base'
import { StandardAuthorizer } from '@ottla/controller'
import { type Authorizer, allowEverything } from '@ottla/dispatch'
import { type BrokerConfig, ConfigError, type MetadataImage } from '@ottla/metadata'
import type { AuthorizerSettings, ControlResources } from '@ottla/protocol'
import { readFlag } from '../config/flag.ts'

export const PROTECT_CONTROL_KEY = 'ottla.control.require.literal.acls'
export const CONTROL_TOPICS_KEY = 'ottla.control.topics'
export const CONTROL_GROUPS_KEY = 'ottla.control.groups'
/** Bounds the log lines that clients can cause. */
const MAX_PATTERN_WARNINGS = 100

/** Throws ConfigError. */
export function authorizerSettings({ properties }: BrokerConfig): AuthorizerSettings {
  const superUsers = (properties.get('super.users') ?? '')
    .split(';')
    .map((user) => user.trim())
    .filter((user) => user !== '')
  for (const user of superUsers) {
    if (!user.includes(':')) throw ConfigError.invalid('super.users', user, 'expected User:NAME;User:NAME')
  }
  const allows = (properties.get('allow.everyone.if.no.acl.found') ?? '').trim().toLowerCase() === 'true'
  const controlResources = readFlag({ properties }, PROTECT_CONTROL_KEY, true) ? controlResourcesOf(properties) : null
  return { superUsers: new Set(superUsers), allowsWithoutAcl: allows, controlResources }
}

/** Throws ConfigError. */
export function controlResourcesOf(properties: BrokerConfig['properties']): ControlResources {
  const namesOf = (key: string): string[] => exactNamesOf(properties, key)
  return {
    topics: new Set([...namesOf(CONTROL_TOPICS_KEY), ...namesOf('ottla.audit.topic')]),
    groups: new Set(namesOf(CONTROL_GROUPS_KEY)),
  }
}

/** Reads a list of names to protect. Throws ConfigError for a pattern, which would protect nothing. */
export function exactNamesOf(properties: BrokerConfig['properties'], key: string): string[] {
  const names = splitList(properties.get(key))
  const pattern = names.find((name) => name.includes('*'))
  if (pattern !== undefined) throw ConfigError.invalid(key, pattern, 'expected exact names, not patterns')
  return names
}

/** Creates the authorizer that `authorizer.class.name` selects. Throws ConfigError. */
export function createAuthorizer(config: BrokerConfig, image: () => MetadataImage, logger?: Logger): Authorizer {
  if (!config.hasAuthorizer) return allowEverything
  const warned = new Set<string>()
  return new StandardAuthorizer({
    image,
    ...authorizerSettings(config),
    onPatternIgnored: (principal, operation, kind, name) => {
      const key = `${kind} ${name} ${principal}`
      if (warned.size >= MAX_PATTERN_WARNINGS || warned.has(key)) return
      warned.add(key)
      const message =
        'wildcard and prefixed ACLs do not apply to this control resource: add a literal ACL if the principal requires it'
      logger?.log('warn', message, { principal, operation, resourceType: kind, name })
    },
  })
}
