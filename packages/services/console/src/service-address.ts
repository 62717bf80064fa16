import { type RegistryConnection } from '@ottla/base'
import { connectRegistry } from '@ottla/http-client'

/** A service's URL, which may contain a name and a password, or its URL with the source of the user's bearer tokens. */
export type ServiceAddress = string | { readonly url: string; readonly token: () => Promise<string> }

/** Tokens expire, so resolve the address for each request. */
export async function resolveAddress(address: ServiceAddress): Promise<{ url: string; authorization?: string }> {
  if (typeof address === 'string') return { url: address }
  return { url: address.url, authorization: `Bearer ${await address.token()}` }
}

export function registryConnection(address: ServiceAddress, requestTimeoutMs: number): RegistryConnection {
  if (typeof address === 'string') return connectRegistry({ url: address, requestTimeoutMs })
  return connectRegistry({ url: address.url, authentication: { token: address.token }, requestTimeoutMs })
}
