// Gives each ticket to the team whose description has the nearest meaning.
import { json, string, type Topic, topic } from 'ottla/client'
import { StreamsBuilder, type Topology } from 'ottla/streams'

export type Embed = (texts: string[]) => Promise<number[][]>

export interface Sorted {
  readonly text: string
  readonly team: string
}

const TEAMS = {
  billing: 'a problem with a payment, a charge, an invoice or a refund',
  shipping: 'the delivery of a package is late, lost or damaged',
  account: 'I cannot log in to my account, or forgot my password',
}

/** The key is the customer. */
export const tickets: Topic<string, string> = topic('tickets', { key: string(), value: string() })
export const sorted: Topic<string, Sorted> = topic('sorted-tickets', { key: string(), value: json<Sorted>() })

export async function sortTickets(embed: Embed): Promise<Topology> {
  const teams = await embed(Object.values(TEAMS))
  const nearest = (vector: readonly number[]): string => {
    const scores = teams.map((team) => team.reduce((sum, part, at) => sum + part * vector[at]!, 0))
    return Object.keys(TEAMS)[scores.indexOf(Math.max(...scores))]!
  }
  const builder = new StreamsBuilder()
  builder
    .stream(tickets)
    .skipTombstones()
    .mapValuesInBatches(
      async (texts) => (await embed(texts)).map((vector, at) => ({ text: texts[at]!, team: nearest(vector) })),
      { maxBatchSize: 32, timeoutMs: 20_000 },
    )
    .to(sorted)
  return builder.build()
}
