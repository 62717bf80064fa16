/** Decides who owns a declaration or a query. */
import type { Caller } from '@ottla/service-kit'
import type { Call } from '../call.ts'
import type { Entry } from './command-log.ts'

const tokenAuthors = new WeakMap<Caller, Promise<string>>()

/**
 * All bearer tokens from which the broker derives the same principal have one author. It differs from the password user
 * of that name, whose queries stop when the password is deleted. Apache Kafka does not reveal the principal, and may
 * take it from any claim, so there each token is its own author. Rejects with a KafkaError.
 */
export async function resolveAuthor(caller: Caller): Promise<string> {
  if (caller.credentials === null || !('bearer' in caller.credentials)) return caller.id
  let author = tokenAuthors.get(caller)
  if (author === undefined) {
    author = caller.kafka
      .admin()
      .cluster.securityContext()
      .then((context) => (context === null ? caller.id : `oauth ${context.principal}`))
    tokenAuthors.set(caller, author)
    author.catch(() => tokenAuthors.delete(caller))
  }
  return await author
}

export function isAuthorOf(entry: Entry | undefined, { author }: Call): boolean {
  return entry?.author === author
}
