import type { Kafka } from 'ottla/client'
import { json } from 'ottla/schema'
import { JoinWindows, KafkaStreams, StreamsBuilder, type Topology } from 'ottla/streams'
import { Order, orders, payments, products, Sold, sales } from './events.ts'

const DAY_MS = 24 * 60 * 60 * 1000

export function salesByProduct(): Topology {
  const builder = new StreamsBuilder()
  // A redrive can delay a payment by weeks. The window also tolerates clock skew.
  const window = new JoinWindows({ beforeMs: DAY_MS, afterMs: 30 * DAY_MS, graceMs: DAY_MS })
  builder
    .stream(orders)
    .join(builder.stream(payments), (order) => order, window, { name: 'paid', store: 'paid' })
    .groupBy((_id, order) => order.product, { name: 'by-product', value: json(Order) })
    .aggregate(
      () => ({ quantity: 0, cents: 0 }),
      (_id, order, sold) => ({ quantity: sold.quantity + order.quantity, cents: sold.cents + order.cents }),
      { store: 'sold', value: json(Sold) },
    )
    .join(builder.table(products, { store: 'products' }), (sold, { name }) => ({ name, ...sold }))
    .toStream()
    .to(sales)
  return builder.build()
}

export function analytics(kafka: Kafka): KafkaStreams {
  return new KafkaStreams(salesByProduct(), { kafka, applicationId: 'analytics' })
}
