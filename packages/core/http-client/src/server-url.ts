import { HttpClientError } from './error.ts'

export interface ServerUrl {
  /** Without credentials. */
  readonly url: URL
  /** The header for the credentials in `https://name:password@host`, if there are any. */
  readonly authorization: string | undefined
}

/** The `Authorization` header of RFC 7617. */
export function basicAuthorization(username: string, password: string): string {
  return `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`
}

export function parseServerUrl(text: string): ServerUrl {
  const url = URL.parse(text)
  if (url === null || !/^https?:$/.test(url.protocol)) {
    throw new HttpClientError('INVALID_REQUEST', 'the server', 'its address must be an http:// or https:// URL')
  }
  const { username, password } = url
  url.username = ''
  url.password = ''
  if (username === '' && password === '') return { url, authorization: undefined }
  try {
    return { url, authorization: basicAuthorization(decodeURIComponent(username), decodeURIComponent(password)) }
  } catch {
    throw new HttpClientError('INVALID_REQUEST', url.host, 'the credentials in its URL must be percent-encoded')
  }
}
