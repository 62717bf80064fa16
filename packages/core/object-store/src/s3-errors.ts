import { ObjectStoreError, type ObjectStoreFailure } from '@ottla/base'
import { type HttpResponse } from '@ottla/http-client'
import { textOf } from './xml.ts'

const MAX_REASON_CHARS = 300
const RETRIABLE_CODES = [
  'RequestTimeout',
  'SlowDown',
  'InternalError',
  'ConditionalRequestConflict',
  'OperationAborted',
  'NoSuchUpload',
  'XAmzContentSHA256Mismatch',
  'BadDigest',
  'IncompleteBody',
  'KMS.ThrottlingException',
  'KMS.KMSInternalException',
]
const EXPIRED_TOKEN_ADVICE = 'The session token is invalid or has expired. Obtain new credentials'
const ADVICE_BY_CODE: ReadonlyMap<string, string> = new Map([
  ['NoSuchBucket', 'The bucket does not exist. Create it first, or correct its name'],
  ['InvalidAccessKeyId', 'The server does not know the access key. Check it (AWS_ACCESS_KEY_ID), and the endpoint'],
  ['SignatureDoesNotMatch', 'The secret does not belong to the access key. Check it (AWS_SECRET_ACCESS_KEY)'],
  ['RequestTimeTooSkewed', "This machine's clock differs too much from the server's. Set the clock"],
  ['ExpiredToken', EXPIRED_TOKEN_ADVICE],
  ['InvalidToken', EXPIRED_TOKEN_ADVICE],
  ['InvalidTokenId', EXPIRED_TOKEN_ADVICE],
  [
    'AccessDenied',
    'The credentials lack a permission. Allow s3:ListBucket and s3:GetObject, and for writing s3:PutObject, s3:DeleteObject and s3:AbortMultipartUpload',
  ],
])

/** The region of the bucket, if the response says that the request was for another one. */
export function redirectRegionOf({ status, headers, body }: HttpResponse, requestRegion: string): string | undefined {
  if (![301, 307, 400].includes(status)) return undefined
  const region = headers['x-amz-bucket-region'] ?? textOf(body.toString(), 'Region') ?? ''
  return isRegion(region) && region !== requestRegion ? region : undefined
}

export const isRegion = (text: string): boolean => /^[\w-]{1,64}$/.test(text)

export function toStoreError(description: string, response: HttpResponse, region: string): ObjectStoreError {
  const { status } = response
  const xml = response.body.toString()
  const code = textOf(xml, 'Code')
  const reason = `${code ?? `status ${status}`} ${textOf(xml, 'Message') ?? ''}`
    .slice(0, MAX_REASON_CHARS)
    .replace(/\.? ?$/, '')
  const failure = (kind: ObjectStoreFailure, fix?: string): ObjectStoreError =>
    new ObjectStoreError(kind, `${description} failed: ${reason}${fix === undefined ? '' : `. ${fix}`}`, {
      serviceCode: code,
    })
  // A 404 without this code indicates a wrong bucket or a proxy, not a missing object.
  if (code === 'NoSuchKey') return failure('missing', 'The object does not exist')
  if (status === 416) return failure('short', 'The requested range extends beyond the end of the object')
  if (status === 412) return failure('exists', 'The object already exists')
  const isTransientStatus = (status >= 500 && status !== 501) || status === 429 || status === 408
  // CompleteMultipartUpload sends 200 first, so an error in that response arose after the request was accepted.
  if (isTransientStatus || status === 200 || RETRIABLE_CODES.includes(code ?? '')) return failure('unavailable')
  const other = redirectRegionOf(response, region)
  if (other !== undefined) {
    return failure('refused', `The bucket is in region ${other}, not ${region}. Set the region to ${other}`)
  }
  return failure('refused', code === undefined ? 'Check that the endpoint is S3-compatible' : ADVICE_BY_CODE.get(code))
}
