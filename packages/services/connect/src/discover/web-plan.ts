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

const http = new HttpClient({ timeoutMs: 30_000, redirect: 'manual' })

export async function planForWeb(address: string, options: PlanOptions): Promise<Plan> {
  const { topics } = options
  const format = sharedFormat(options)
  if (!URL.canParse(address)) throw new ConfigError(`${address} is not a valid HTTP URL`)
  const url = new URL(address)
  const user = decodeURIComponent(url.username)
  const password = decodeURIComponent(url.password)
  url.username = ''
  url.password = ''
  if (topics.length === 0) throw new ConfigError(`specify the topics to send to ${url.href}: --topics orders`)
  const authorization = user === '' ? null : basicAuthorization(user, password)
  const isSearch = await isSearchEngine(url, authorization)
  return {
    name: safeName(`${topics[0]}-to-${url.host.replace(':', '-')}`),
    topics: [],
    summary: topics.map((topic) =>
      isSearch
        ? `topic ${topic} → the search engine at ${url.host}   a document for each key`
        : `topic ${topic} → ${url.href}   each record with a POST request`,
    ),
    config: isSearch
      ? {
          'connector.class': 'io.confluent.connect.elasticsearch.ElasticsearchSinkConnector',
          'connection.url': url.origin,
          ...(user === '' ? {} : { 'connection.username': user, 'connection.password': password }),
          topics: topics.join(','),
          'behavior.on.null.values': 'delete',
          'schema.ignore': 'true',
          // The id of a document cannot be a struct.
          ...(hasSchemas(format?.key) && format!.isKeyPrimitive ? format!.key : { 'key.converter': STRING_CONVERTER }),
          ...(hasSchemas(format?.value) ? format!.value : PLAIN_JSON_PROPS),
        }
      : {
          'connector.class': 'io.aiven.kafka.connect.http.HttpSinkConnector',
          'http.url': url.href,
          ...((authorization === null ? {} : { 'http.headers.authorization': authorization }) as Props),
          topics: topics.join(','),
          'max.retries': '10',
          'decimal.format': 'NUMERIC',
          ...textConverterProps(format),
        },
  }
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
