/** Plans an Elasticsearch sink for a search engine, and an HTTP sink for any other URL. */
import { basicAuthorization, HttpClient, type HttpClientError } from '@ottla/http-client'
import type { Props } from '../config/read.ts'
import { ServerInfo } from '../connectors/elasticsearch/client.ts'
import { ConfigError } from '../errors.ts'
import {
  hasSchemas,
  PLAIN_JSON_PROPS,
  type Plan,
  type PlanOptions,
  STRING_CONVERTER,
  safeName,
  sharedFormat,
  textConverterProps,
} from './plan.ts'
import { describeLostKeys, describeRows, rowFormatOf, rowProps, tableCopyProps } from './rows.ts'
import type { WriteStrategy } from './write-strategy.ts'

const http = new HttpClient({ timeoutMs: 30_000, redirect: 'manual' })

export async function planForWeb(address: string, options: PlanOptions): Promise<readonly Plan[]> {
  const { topics } = options
  if (!URL.canParse(address)) throw new ConfigError(`${address} is not a valid HTTP URL`)
  const url = new URL(address)
  const user = decodeURIComponent(url.username)
  const password = decodeURIComponent(url.password)
  url.username = ''
  url.password = ''
  if (topics.length === 0) throw new ConfigError(`specify the topics to send to ${url.href}: --topics orders`)
  const authorization = user === '' ? null : basicAuthorization(user, password)
  const nameOf = (topic: string): string => safeName(`${topic}-to-${url.host.replace(':', '-')}`)
  if (await isSearchEngine(url, authorization)) {
    return topics.map((topic) => {
      const { summary, settings } = chooseIndexStrategy(topic, options)
      return {
        name: nameOf(topic),
        topics: [],
        summary: [`topic ${topic} → the search engine at ${url.host}   ${summary}`],
        config: {
          'connector.class': 'io.confluent.connect.elasticsearch.ElasticsearchSinkConnector',
          'connection.url': url.origin,
          ...(user === '' ? {} : { 'connection.username': user, 'connection.password': password }),
          topics: topic,
          ...tableCopyProps(topic, options),
          'behavior.on.null.values': 'delete',
          ...settings,
        },
      }
    })
  }
  const config: Props = {
    'connector.class': 'io.aiven.kafka.connect.http.HttpSinkConnector',
    'http.url': url.href,
    ...(authorization !== null && { 'http.headers.authorization': authorization }),
    topics: topics.join(','),
    'max.retries': '10',
    'decimal.format': 'NUMERIC',
    ...textConverterProps(sharedFormat(options)),
  }
  const summary = topics.map(
    (topic) => `topic ${topic} → ${url.href}   each record with a POST request${describeLostKeys(topic, options)}`,
  )
  return [{ name: nameOf(topics[0]!), topics: [], summary, config }]
}

function chooseIndexStrategy(topic: string, options: PlanOptions): WriteStrategy {
  const format = options.formats?.get(topic)
  // The bytes of an encoded struct are no usable document id.
  const hasStructKey = format?.isKeyNamed === true && hasSchemas(format.key)
  const rows = rowFormatOf(topic, options) ?? (hasStructKey ? { ...format, kind: 'table' as const } : null)
  if (rows === null) {
    const settings = {
      'schema.ignore': 'true',
      ...(hasSchemas(format?.key) ? format!.key : { 'key.converter': STRING_CONVERTER }),
      ...(hasSchemas(format?.value) ? format!.value : PLAIN_JSON_PROPS),
    }
    return { summary: 'a document for each key', settings }
  }
  const settings = {
    'key.ignore': String(rows.kind === 'stream'),
    'ottla.evolve.mapping': 'true',
    ...rowProps(rows, { 'key.format': 'string', 'logical.types': 'text' }),
  }
  return { summary: describeRows(rows, 'document'), settings }
}

/** Elasticsearch and OpenSearch tell their version at `/`. Throws a ConfigError if nothing responds. */
async function isSearchEngine(url: URL, authorization: string | null): Promise<boolean> {
  const isRoot = url.pathname === '/'
  const request = { url: url.href, method: isRoot ? 'GET' : 'HEAD', headers: { authorization } }
  const response = await http.send(request).catch(({ reason }: HttpClientError) => {
    throw new ConfigError(`cannot reach ${url.origin} (${reason}). Start the web server, or correct the address`)
  })
  return response.tryJson(ServerInfo) !== undefined
}
