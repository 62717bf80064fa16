/** A process that reads the answer of a search, as a browser would. Its parent sends a URL. When the search has ended, it answers with the number of searched records. */
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { createInterface } from 'node:readline'

async function search(url: string): Promise<number> {
  const [answer] = (await once(get(url), 'response')) as [IncomingMessage]
  if (answer.statusCode !== 200) throw new Error(`the search has the status ${answer.statusCode!}`)
  let searched = 0
  for await (const line of createInterface(answer)) {
    const progress = JSON.parse(line) as { readonly searched?: number }
    if (progress.searched === undefined) throw new Error(`the search has failed: ${line}`)
    searched = progress.searched
  }
  return searched
}

process.on('message', (url: string) => void search(url).then((searched) => process.send!(searched)))
