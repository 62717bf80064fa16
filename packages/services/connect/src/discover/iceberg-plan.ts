/** Topics as Iceberg tables: a connector for each topic. */

import { HttpClient, type HttpClientError } from '@ottla/http-client'
import { ConfigError } from '../errors.ts'
import { hasSchemas, PLAIN_JSON_PROPS, type Plan, type PlanOptions, STRING_CONVERTER, safeName } from './plan.ts'
import { describeRows, keyColumnsOf, rowFormatOf, rowProps, tableCopyProps } from './rows.ts'
import type { WriteStrategy } from './write-strategy.ts'

const PROBE_TIMEOUT_MS = 3000

/** `address` is a REST catalog URL. Its query string holds catalog settings, such as `warehouse`. */
export async function planForIceberg(address: string, options: PlanOptions): Promise<readonly Plan[]> {
  const { topics, tables, changes } = options
  if (topics.length === 0 || changes) {
    throw new ConfigError(
      'Iceberg is supported only as a sink. Specify the topics to write, for example --topics orders',
    )
  }
  if (tables.length > 0 && tables.length !== topics.length) {
    throw new ConfigError('specify one table for each topic, as in --topics orders --tables shop.orders')
  }
  const url = URL.parse(address)
  if (url === null || url.username !== '' || url.password !== '') {
    throw new ConfigError(
      'specify the address as iceberg+https://HOST/PATH, and credentials as iceberg.catalog.credential=ID:SECRET',
    )
  }
  const catalog = [...url.searchParams].map(([name, value]) => [`iceberg.catalog.${name}`, value] as const)
  const uri = url.origin + url.pathname.replace(/\/$/, '')
  const warning = await probeCatalog(uri)
  return topics.map((topic, index) => {
    const table = tables[index] ?? `kafka.${topic.replaceAll(/\W/g, '_').toLowerCase()}`
    const { summary, settings } = chooseTableStrategy(topic, options)
    return {
      name: `${safeName(topic)}-to-iceberg`,
      topics: [],
      summary: [`topic ${topic} → Iceberg table ${table}   ${summary}`],
      ...(warning !== null && index === 0 && { cleanupAdvice: warning }),
      config: {
        'connector.class': 'org.apache.iceberg.connect.IcebergSinkConnector',
        topics: topic,
        ...tableCopyProps(topic, options),
        'iceberg.tables': table,
        'iceberg.tables.auto-create-enabled': 'true',
        'iceberg.tables.evolve-schema-enabled': 'true',
        'iceberg.control.commit.interval-ms': '60000',
        'iceberg.catalog.type': 'rest',
        'iceberg.catalog.uri': uri,
        ...Object.fromEntries(catalog),
        ...settings,
      },
    }
  })
}

function chooseTableStrategy(topic: string, options: PlanOptions): WriteStrategy {
  const rows = rowFormatOf(topic, options)
  if (rows === null) {
    const value = options.formats?.get(topic)?.value
    return {
      summary:
        'a new row for each record, exactly once. Keys and tombstones are left out, because the topic is not known to be compacted',
      settings: { 'key.converter': STRING_CONVERTER, ...(hasSchemas(value) ? value : PLAIN_JSON_PROPS) },
    }
  }
  const settings = {
    ...(rows.kind === 'table' && {
      'iceberg.tables.upsert-mode-enabled': 'true',
      'iceberg.tables.default-id-columns': keyColumnsOf(rows).join(),
    }),
    ...(rows.query !== undefined && { 'iceberg.tables.schema-case-insensitive': 'true' }),
    // Iceberg cannot change the scale of a column, but a source database can.
    'ottla.decimal.min.scale': '9',
    ...rowProps(rows, { 'logical.types': 'text' }),
  }
  return { summary: describeRows(rows, 'row'), settings }
}

/** Only warns, because the worker may be in another network. The probe is anonymous, so a denial is acceptable. */
async function probeCatalog(uri: string): Promise<string | null> {
  try {
    const response = await new HttpClient({ timeoutMs: PROBE_TIMEOUT_MS }).send({ url: uri, path: '/v1/config' })
    return response.status === 404 ? `warning: ${uri}/v1/config was not found. Check the catalog address` : null
  } catch (error) {
    const { reason } = error as HttpClientError
    return `warning: this machine cannot reach ${uri} (${reason}). If the worker cannot either, it retries and writes nothing`
  }
}
