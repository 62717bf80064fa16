// Adds up the orders of each region.
import { json, string, type Topic, topic } from 'ottla/client'
import { StreamsBuilder, type Topology } from 'ottla/streams'

export interface Order {
  readonly region: string
  readonly total: number
}

export interface Sales {
  readonly orders: number
  readonly total: number
}

export const orders: Topic<string, Order> = topic('sales-orders', { key: string(), value: json<Order>() })
export const sales: Topic<string, Sales> = topic('sales', { key: string(), value: json<Sales>() })

export function salesByRegion(): Topology {
  const builder = new StreamsBuilder()
  builder
    .stream(orders)
    .groupBy((_id, order) => order.region, { name: 'region' })
    .aggregate(
      (): Sales => ({ orders: 0, total: 0 }),
      (_region, order, sum) => ({ orders: sum.orders + 1, total: sum.total + order.total }),
      { store: 'sales-by-region' },
    )
    .toStream()
    .to(sales)
  return builder.build()
}
