/** IAM authentication for Amazon MSK. AWS's library signs a token, which travels over SASL/OAUTHBEARER. */
import type { OauthBearerOptions } from '@ottla/base'
import { NodeClock } from '@ottla/io-node'
import { checkMskIamOptions } from '../security-options.ts'
import { permanentTokenError, TokenCache, transientTokenError } from './token-cache.ts'

interface SignedToken {
  readonly token: string
  /** In ms since the epoch. */
  readonly expiryTime: number
}

/** The functions of the package `aws-msk-iam-sasl-signer-js` that the client calls. */
export interface MskSigner {
  /** Signs with the default credential chain. */
  generateAuthToken(options: { region: string; awsRoleSessionName?: string }): Promise<SignedToken>
  /** Signs with the credentials of a named profile. */
  generateAuthTokenFromProfile(options: { region: string; awsProfileName: string }): Promise<SignedToken>
  /** Assumes a role through STS, and signs with its credentials. */
  generateAuthTokenFromRole(options: {
    region: string
    awsRoleArn: string
    awsRoleSessionName?: string
  }): Promise<SignedToken>
}

export interface MskIamOptions {
  /** Pass `() => import('aws-msk-iam-sasl-signer-js')`. The client itself does not depend on the AWS SDK. */
  readonly signer: () => Promise<MskSigner>
  /** The cluster's region, such as `eu-west-1`. */
  readonly region: string
  /** A profile in the shared AWS config files. Default: AWS's default credential chain. */
  readonly profile?: string | undefined
  /** A role to assume with the default credentials. It cannot be combined with `profile`. */
  readonly roleArn?: string | undefined
  readonly roleSessionName?: string | undefined
}

interface AwsError extends Error {
  readonly code?: string
  readonly $metadata?: { readonly httpStatusCode?: number }
}

const TRANSIENT_AWS_ERROR = /Throttl|TooManyRequests|LimitExceeded|Timeout|IDPCommunication/

/**
 * Returns the `sasl` option for Amazon MSK with IAM access control. Tokens are cached and refreshed as in
 * `oauthClientCredentials`.
 *
 * Missing or rejected AWS credentials reach the application as a KafkaError SASL_AUTHENTICATION_FAILED, and outages of
 * AWS are retried. Throws a KafkaError INVALID_ARGUMENT for an invalid option.
 */
export function mskIam(options: MskIamOptions): OauthBearerOptions {
  checkMskIamOptions(options)
  const clock = new NodeClock()
  let hasSignedBefore = false
  const cache = new TokenCache(clock, async () => {
    const signer = await options.signer().catch((error: Error) => {
      throw permanentTokenError(`MSK IAM requires \`npm install aws-msk-iam-sasl-signer-js\`: ${error.message}`)
    })
    const { token, expiryTime } = await sign(signer, options).catch((error: AwsError) => {
      throw signingError(error, hasSignedBefore)
    })
    hasSignedBefore = true
    return { value: token, lifetimeMs: expiryTime - clock.now() }
  })
  return { mechanism: 'oauthbearer', token: () => cache.get() }
}

function sign(signer: MskSigner, { region, profile, roleArn, roleSessionName }: MskIamOptions): Promise<SignedToken> {
  if (profile !== undefined) return signer.generateAuthTokenFromProfile({ region, awsProfileName: profile })
  const session = { region, ...(roleSessionName !== undefined && { awsRoleSessionName: roleSessionName }) }
  if (roleArn !== undefined) return signer.generateAuthTokenFromRole({ ...session, awsRoleArn: roleArn })
  return signer.generateAuthToken(session)
}

/** Omits AWS's message, which can quote a session token or the output of a `credential_process`. */
function signingError({ name, code, $metadata }: AwsError, hasSignedBefore: boolean): Error {
  const message = `the AWS credentials for MSK IAM cannot be obtained (${code ?? name}).`
  const status = $metadata?.httpStatusCode ?? 0
  const isRejected = status >= 400 && status < 500 && status !== 429 && !TRANSIENT_AWS_ERROR.test(name)
  // The credential chain reports an unreachable instance metadata service in the same way as missing credentials.
  const isMissing = name === 'CredentialsProviderError' && !hasSignedBefore
  if (!isRejected && !isMissing) return transientTokenError(message)
  return permanentTokenError(`${message} Check the profile or role with \`aws sts get-caller-identity\`.`)
}
