// oidc-provider with its own login pages, mandatory PKCE, and refresh tokens whose reuse revokes the grant.
import type { TlsOptions } from 'node:tls'
import { type IdentityProvider, startIdentityProvider } from '../../security/managed/identity-provider.ts'

export const CLIENT_SECRET = 'CLIENT_SECRET+/~'
const TOKEN_LIFETIME_SECONDS = 10

interface Token {
  readonly accountId: string
}

/** The part of oidc-provider's request context that these tests read. */
interface ProviderContext {
  readonly headers: { readonly authorization?: string }
  readonly oidc: { readonly params: { readonly audience?: string; readonly client_secret?: string } }
}

export type SecretMethod = 'client_secret_basic' | 'client_secret_post'

/** The `sub` claim differs from the user name, which is in the access token's `username` claim. */
export const subjectOf = (name: string): string => `id-${name}`
const nameOf = (subject: string): string => subject.replace(/^id-/, '')

export interface LoginProvider extends IdentityProvider {
  readonly disabledAccounts: Set<string>
  /** The account of each access token issued, and of each refresh token revoked. */
  readonly issued: string[]
  readonly revoked: string[]
  /** How successful token requests have presented the client secret. */
  readonly secretMethods: Set<SecretMethod>
}

/** The client `confidential` has a secret, and `public` has none. The resource `urn:NAME` has the audience NAME. */
export async function startLoginProvider(
  tls: TlsOptions,
  consoleUrls: readonly string[],
  secretMethod: SecretMethod,
): Promise<LoginProvider> {
  const client = {
    grant_types: ['authorization_code', 'refresh_token'],
    redirect_uris: consoleUrls.map((url) => `${url}/api/oidc/callback`),
  }
  const disabledAccounts = new Set<string>()
  const started = await startIdentityProvider(tls, {
    clients: [
      { ...client, client_id: 'confidential', client_secret: CLIENT_SECRET, token_endpoint_auth_method: secretMethod },
      { ...client, client_id: 'public', token_endpoint_auth_method: 'none' },
    ],
    clientAuthMethods: [secretMethod, 'none'],
    extraParams: ['audience'],
    extraTokenClaims: (_: unknown, { accountId }: Token) => ({ username: nameOf(accountId) }),
    findAccount: (_: unknown, sub: string) =>
      disabledAccounts.has(nameOf(sub)) ? undefined : { accountId: sub, claims: () => ({ sub }) },
    pkce: { required: () => true },
    issueRefreshToken: () => true,
    rotateRefreshToken: true,
    ttl: { AccessToken: TOKEN_LIFETIME_SECONDS },
    features: {
      revocation: { enabled: true },
      resourceIndicators: {
        // The `audience` parameter selects a resource for the whole grant.
        defaultResource: ({ oidc }: ProviderContext) => oidc.params.audience && `urn:${oidc.params.audience}`,
        useGrantedResource: () => true,
        getResourceServerInfo: (_: unknown, resource: string) => ({
          scope: 'kafka',
          audience: resource.replace('urn:', ''),
          accessTokenFormat: 'jwt',
        }),
      },
    },
  })
  const issued: string[] = []
  const revoked: string[] = []
  started.provider.on('access_token.issued', ({ accountId }: Token) => issued.push(nameOf(accountId)))
  started.provider.on('refresh_token.destroyed', ({ accountId }: Token) => revoked.push(nameOf(accountId)))
  const secretMethods = new Set<SecretMethod>()
  started.provider.on('grant.success', ({ headers, oidc }: ProviderContext) => {
    if (headers.authorization !== undefined) secretMethods.add('client_secret_basic')
    if (oidc.params.client_secret !== undefined) secretMethods.add('client_secret_post')
  })
  return { ...started, disabledAccounts, issued, revoked, secretMethods }
}
