const MAX_RESPONSE_BYTES = 32 * 1024 * 1024

/**
 * Like `response.text()`, but throws RangeError for a body of more than `maxBytes` after decompression. `fetch`
 * decompresses without a limit, so a small response could use up the memory.
 */
export async function responseText(
  response: { readonly body: Response['body'] | AsyncIterable<Uint8Array> },
  maxBytes: number = MAX_RESPONSE_BYTES,
): Promise<string> {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
    size += chunk.length
    if (size > maxBytes) throw new RangeError(`the response has more than ${maxBytes} bytes`)
    chunks.push(chunk)
  }
  return new TextDecoder().decode(Buffer.concat(chunks))
}
