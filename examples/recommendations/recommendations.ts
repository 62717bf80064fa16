// Finds out which products people buy together, to recommend them.
import { json, string, type Topic, topic } from 'ottla/client'
import { StreamsBuilder, type Topology } from 'ottla/streams'

/** How many people have bought each other product, too. */
export type BoughtTogether = Readonly<Record<string, number>>

const REMEMBERED = 10

/** The key is the customer, and the value the product. */
export const purchases: Topic<string, string> = topic('purchases', { key: string(), value: string() })
export const together: Topic<string, BoughtTogether> = topic('bought-together', {
  key: string(),
  value: json<BoughtTogether>(),
})

export function findRecommendations(): Topology {
  const builder = new StreamsBuilder()
  builder
    .stream(purchases)
    .groupByKey()
    .aggregate(
      (): readonly string[] => [],
      (_customer, product, products) =>
        [product, ...products.filter((other) => other !== product)].slice(0, REMEMBERED),
      { store: 'products-of-customers' },
    )
    .toStream()
    // The first product is new. It belongs together with each of the others, in both directions.
    .flatMap((_customer, [product, ...others]) =>
      others.flatMap((other) => [
        [product!, other],
        [other, product!],
      ]),
    )
    .groupByKey({ name: 'pairs' })
    .aggregate(
      (): BoughtTogether => ({}),
      (_product, other, counts) => ({ ...counts, [other]: (counts[other] ?? 0) + 1 }),
      { store: 'bought-together' },
    )
    .toStream()
    .to(together)
  return builder.build()
}
