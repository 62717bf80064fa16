import type { MetricId, MetricSample } from '@ottla/base'

/** Enough to find an outlier, at a cost that does not grow with the number of clients or partitions. */
const MAX_SERIES = 10

/** Returns gauges for the items with the highest positive values. */
export function topSamples<T>(
  id: MetricId,
  items: Iterable<T>,
  measure: (item: T) => number,
  tagsOf: (item: T) => Readonly<Record<string, string>>,
): MetricSample[] {
  const top: { readonly item: T; readonly value: number }[] = []
  for (const item of items) {
    const value = measure(item)
    if (value <= (top[MAX_SERIES - 1]?.value ?? 0)) continue
    top.push({ item, value })
    top.sort((a, b) => b.value - a.value)
    if (top.length > MAX_SERIES) top.pop()
  }
  return top.map(({ item, value }) => ({ id: { ...id, tags: tagsOf(item) }, kind: 'gauge', value }))
}
