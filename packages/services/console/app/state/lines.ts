/** Reads a streamed API response of newline-delimited JSON. */
import type { ApiFailure } from '../../src/api-types.ts'
import { CallError, type CallOptions, refreshAfter, sendRequest } from './api.ts'

/** Rejects with CallError. Resolves if the signal aborts. */
export async function readLines<T extends object>(
  path: string,
  options: CallOptions & { readonly signal: AbortSignal },
  take: (value: T) => void,
): Promise<void> {
  try {
    const response = await sendRequest(path, options)
    const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader()
    let rest = ''
    for (;;) {
      const { done, value } = await reader.read()
      const lines = (rest + (value ?? '')).split('\n')
      rest = lines.pop()!
      for (const line of lines) take(parseLine<T>(line))
      if (done) return
    }
  } catch (error) {
    if (options.signal.aborted) return
    throw error instanceof CallError ? error : new CallError('The connection to Ottla was lost. Is it still running?')
  } finally {
    refreshAfter(options)
  }
}

/** Once the stream has begun, an error arrives as a line. */
function parseLine<T extends object>(line: string): T {
  const value = JSON.parse(line) as T | ApiFailure
  if (!('error' in value) || 'records' in value) return value as T
  const { message, code, offset } = (value as ApiFailure).error
  throw new CallError(message, code, offset)
}
