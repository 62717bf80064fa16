import { responseText } from '@ottla/base'

const TIMEOUT_MS = 10_000

/** Sends a GET request. Resolves to null if the server does not respond. */
export async function tryGet(url: string): Promise<{ readonly status: number; readonly text: string } | null> {
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS) })
    return { status: response.status, text: await responseText(response) }
  } catch {
    return null
  }
}
