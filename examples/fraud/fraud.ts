// Finds cards that pay in several countries within a minute.
import { json, string, type Topic, topic } from 'ottla/client'
import { SessionWindows, StreamsBuilder, type Topology } from 'ottla/streams'

export interface Payment {
  readonly country: string
  readonly amount: number
}

/** What a card has done without a pause of a minute. */
export interface Activity {
  readonly countries: readonly string[]
  readonly amount: number
}

/** The key is the number of the card. */
export const payments: Topic<string, Payment> = topic('card-payments', { key: string(), value: json<Payment>() })
export const suspicions: Topic<string, Activity> = topic('fraud-suspicions', { key: string(), value: json<Activity>() })

export function findFraud(): Topology {
  const builder = new StreamsBuilder()
  const together = (one: Activity, other: Activity): Activity => ({
    countries: [...new Set([...one.countries, ...other.countries])],
    amount: one.amount + other.amount,
  })
  builder
    .stream(payments)
    .skipTombstones()
    .groupByKey()
    .windowedBy(new SessionWindows({ gapMs: 60_000 }))
    .aggregate(
      (): Activity => ({ countries: [], amount: 0 }),
      (_card, { country, amount }, activity) => together(activity, { countries: [country], amount }),
      (_card, one, other) => together(one, other),
      { store: 'card-activity' },
    )
    .toStream()
    .filter((_session, activity) => activity !== null && activity.countries.length > 1)
    .selectKey(({ key }) => key, { key: string() })
    .to(suspicions)
  return builder.build()
}
