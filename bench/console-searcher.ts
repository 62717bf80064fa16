/**
 * A process that reads the answers of a search, as a browser would. Its parent sends a URL, and the search runs again and again. After `stop` it
 * stops, and answers with the number of searched records.
 */
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { createInterface } from 'node:readline'

let end = new AbortController()
let searched = 0

async function search(url: string, signal: AbortSignal): Promise<void> {
  const [answer] = (await once(get(url, { signal }), 'response')) as [IncomingMessage]
  if (answer.statusCode !== 200) throw new Error(`the search has the status ${answer.statusCode!}`)
  const before = searched
  for await (const line of createInterface(answer)) {
    const progress = JSON.parse(line) as { readonly searched?: number }
    if (progress.searched === undefined) throw new Error(`the search has failed: ${line}`)
    searched = before + progress.searched
  }
}

async function repeat(url: string, signal: AbortSignal): Promise<void> {
  try {
    while (!signal.aborted) await search(url, signal)
  } catch (error) {
    if (!signal.aborted) throw error
  }
}

process.on('message', (message: string) => {
  if (message === 'stop') {
    end.abort()
    process.send!(searched)
  } else {
    end = new AbortController()
    searched = 0
    void repeat(message, end.signal)
  }
})
