// Extracts the queries of alert rules and of Strimzi's dashboards.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

interface Panel {
  readonly title: string
  readonly panels?: readonly Panel[]
  readonly targets?: readonly { readonly expr?: string }[]
}

interface Dashboard {
  readonly panels: readonly Panel[]
  readonly templating: { readonly list: readonly { name: string; type: string; query: string }[] }
}

type NamedQuery = readonly [name: string, query: string]

/** Series that come from a JVM, the kubelet or Prometheus itself. */
const FOREIGN_SERIES = /\b(jvm_|container_|kubelet_|up\{)/

/** The queries for the release `kafka` in the namespace `shop`, with "All" in every other selector. */
export function strimziQueries(checkout: string): NamedQuery[] {
  const read = (path: string): string => readFileSync(join(checkout, 'examples', 'metrics', path), 'utf8')
  const dashboards = ['kafka', 'kraft', 'kafka-exporter'].flatMap((name) =>
    dashboardQueries(name, JSON.parse(read(`grafana-dashboards/strimzi-${name}.json`)) as Dashboard),
  )
  const alerts = ['kafka-rules', 'kafka-exporter-topic-rules-group'].flatMap((name) =>
    alertQueries(read(`prometheus-install/prometheus-rules/prometheus-${name}.yaml`)),
  )
  return [...dashboards, ...alerts]
    .filter(([, query]) => !FOREIGN_SERIES.test(query))
    .map(([name, query]) => [
      name,
      query
        .replaceAll('$kubernetes_namespace', 'shop')
        .replaceAll('$strimzi_cluster_name', 'kafka')
        .replaceAll(/\$\w+/g, '.*'),
    ])
}

function dashboardQueries(dashboard: string, { panels, templating }: Dashboard): NamedQuery[] {
  const queries: NamedQuery[] = []
  for (const { name, type, query } of templating.list) {
    // Grafana evaluates the surrounding query_result() or label_values() itself.
    if (type === 'query') {
      queries.push([`${dashboard}, selector ${name}`, query.replace(/^\w+\((.*?)(, \w+)?\)$/, '$1')])
    }
  }
  for (const { title, targets = [] } of panels.flatMap((panel) => [panel, ...(panel.panels ?? [])])) {
    for (const { expr } of targets) {
      if (expr !== undefined) queries.push([`${dashboard}, ${title}`, expr])
    }
  }
  return queries
}

/** The left side of each condition, which has data whether or not the alert fires. */
export function alertQueries(rules: string): NamedQuery[] {
  const matches = rules.matchAll(/- alert: (\w+)\n(?: +#.*\n)* +expr: (.*) (?:[<>]|[!=]=) [\d.]+\n/g)
  return [...matches].map(([, name, query]) => [name!, query!])
}
