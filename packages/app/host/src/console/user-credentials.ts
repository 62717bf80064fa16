/** Decides which services receive the password or the access token of a console's user. */
import {
  isSecureUrl,
  type OauthBearerOptions,
  type PlainOptions,
  type ScramOptions,
  splitUrls,
  withUrlCredentials,
} from '@ottla/base'
import type { ConsoleOptions, ServiceAddress } from '@ottla/console'

export type UserSasl = PlainOptions | ScramOptions | OauthBearerOptions

interface ServiceUrl {
  readonly url: string
  /** Any local process could listen on a default address, so only configured addresses receive credentials. */
  readonly isConfigured: boolean
}

export interface ServiceUrls extends Readonly<Record<'registry' | 'worker' | 'sql', ServiceUrl | null>> {
  /** The URLs of further Connect clusters, by name. */
  readonly connectClusters?: Readonly<Record<string, string>>
}

export function bearerSasl(accessToken: () => Promise<string>): OauthBearerOptions {
  return { mechanism: 'oauthbearer', token: async () => ({ value: await accessToken() }) }
}

export async function authorizationOf(sasl: UserSasl): Promise<string> {
  if (sasl.mechanism === 'oauthbearer') return `Bearer ${(await sasl.token()).value}`
  return `Basic ${Buffer.from(`${sasl.username}:${sasl.password}`).toString('base64')}`
}

/** `sasl` is null for a console that does not act as its users. */
export function serviceAddresses(
  { registry, worker, sql, connectClusters = {} }: ServiceUrls,
  sasl: UserSasl | null,
): Pick<ConsoleOptions, keyof ServiceUrls> {
  if (sasl === null) {
    return { registry: registry?.url ?? null, worker: worker?.url ?? null, sql: sql?.url ?? null, connectClusters }
  }
  return {
    registry: registry?.isConfigured === true ? withCredentials(registry.url, sasl) : (registry?.url ?? null),
    // A worker may be unauthenticated and can read local files, so a secured console must configure it explicitly.
    worker: worker?.isConfigured === true ? withCredentials(worker.url, sasl) : null,
    connectClusters: Object.fromEntries(
      Object.entries(connectClusters).map(([name, url]) => [name, withCredentials(url, sasl)]),
    ),
    // With a login in the URL, all users would read the topics as that account.
    sql: sql?.isConfigured === true ? withCredentials(sql.url.replace(/\/\/[^/]*@/, '//'), sasl) : null,
  }
}

/** Adds the user's credentials, unless the URL contains its own or they would cross the network without TLS. */
function withCredentials(address: string, sasl: UserSasl): ServiceAddress {
  const urls = splitUrls(address).map((url) => URL.parse(url))
  if (urls.some((url) => url === null || url.username !== '' || !isSecureUrl(url))) return address
  if (sasl.mechanism === 'oauthbearer') return { url: address, token: async () => (await sasl.token()).value }
  return withUrlCredentials(address, sasl.username, sasl.password)
}
