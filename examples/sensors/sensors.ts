// Warns if a machine is too hot for ten seconds. A single wrong measurement does not count.
import { json, string, type Topic, topic } from 'ottla/client'
import { StreamsBuilder, TimeWindows, type Topology, untilWindowCloses } from 'ottla/streams'

export interface Average {
  readonly degrees: number
  readonly isTooHot: boolean
}

const LIMIT_DEGREES = 80

/** The key is the machine, and the value its temperature in °C. */
export const temperatures: Topic<string, number> = topic('temperatures', { key: string(), value: json<number>() })
export const averages: Topic<string, Average> = topic('average-temperatures', {
  key: string(),
  value: json<Average>(),
})

export function watchTemperatures(): Topology {
  const builder = new StreamsBuilder()
  builder
    .stream(temperatures)
    .skipTombstones()
    .groupByKey()
    // A new window begins every two seconds. Measurements may come a second late.
    .windowedBy(new TimeWindows({ sizeMs: 10_000, advanceMs: 2_000, graceMs: 1_000 }))
    .aggregate(
      () => ({ sum: 0, count: 0 }),
      (_machine, degrees, { sum, count }) => ({ sum: sum + degrees, count: count + 1 }),
      { store: 'temperature-sums' },
    )
    .suppress(untilWindowCloses())
    .toStream()
    .map(({ key }, { sum, count }) => [key, { degrees: sum / count, isTooHot: sum / count > LIMIT_DEGREES }], {
      key: string(),
    })
    .to(averages)
  return builder.build()
}
