import { StandardAuthorizer } from '@ottla/controller'
import { type Authorizer, allowEverything } from '@ottla/dispatch'
import { type BrokerConfig, ConfigError, type MetadataImage } from '@ottla/metadata'

/** The authorizer settings that grant access without an ACL. */
export interface AuthorizerSettings {
  readonly superUsers: ReadonlySet<string>
  /** `allow.everyone.if.no.acl.found` */
  readonly allowsWithoutAcl: boolean
}

/** Throws ConfigError. */
export function authorizerSettings({ properties }: BrokerConfig): AuthorizerSettings {
  const superUsers = (properties.get('super.users') ?? '')
    .split(';')
    .map((user) => user.trim())
    .filter((user) => user !== '')
  for (const user of superUsers) {
    if (!user.includes(':')) throw ConfigError.invalid('super.users', user, 'write User:NAME;User:NAME')
  }
  const allows = (properties.get('allow.everyone.if.no.acl.found') ?? '').trim().toLowerCase() === 'true'
  return { superUsers: new Set(superUsers), allowsWithoutAcl: allows }
}

/** Creates the authorizer that `authorizer.class.name` selects. Throws ConfigError. */
export function authorizerOf(config: BrokerConfig, image: () => MetadataImage): Authorizer {
  return config.hasAuthorizer ? new StandardAuthorizer({ image, ...authorizerSettings(config) }) : allowEverything
}
