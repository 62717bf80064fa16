/** Sends records to an HTTP address, such as a function or a webhook. */
import { noEffect, refused } from '../../config/other-settings.ts'
import { type Connector, type SinkContext, type SinkRecord, type SinkTask, sinkConnector } from '../../connector.ts'
import { DataError } from '../../errors.ts'
import { Endpoint, RecordRejectedError } from './endpoint.ts'
import { bytesOf } from './formats.ts'
import { type HttpSinkConfig, httpSinkConfig } from './sink-config.ts'

const TOUCH_INTERVAL_MS = 250

export const httpSink: Connector = sinkConnector({
  class: 'io.aiven.kafka.connect.http.HttpSinkConnector',
  version: '1.0.0',
  config: httpSinkConfig,
  // The default converter infers types, and would turn the version "1.0" into "1".
  defaults: { 'header.converter': 'org.apache.kafka.connect.converters.ByteArrayConverter' },
  otherSettings: [
    noEffect('`retry.backoff.ms` controls the delay between retries.', ['kafka.retry.backoff.ms']),
    noEffect('These settings configure unsupported features.', [
      'oauth2.*',
      'http.proxy.port',
      'http.ssl.truststore.password',
    ]),
    refused('Specify a token in http.headers.authorization.', ['http.authorization.type'], ['none', 'static']),
    refused("Set NODE_USE_ENV_PROXY=1 and HTTPS_PROXY in the worker's environment.", ['http.proxy.host']),
    refused(
      'Specify your certificate authority in the environment variable NODE_EXTRA_CA_CERTS.',
      ['http.ssl.trust.all.certs', 'http.ssl.truststore.location'],
      ['false'],
    ),
  ],
  validate,
  open: openTask,
})

function validate(config: HttpSinkConfig): Record<string, string> {
  const problems: Record<string, string> = {}
  if (config['http.format'] === 'cloudevents-binary' && config['batching.enabled']) {
    problems['batching.enabled'] =
      'Binary mode sends only one event per request. Use http.format=cloudevents-structured'
  }
  if (config['aws.lambda.region'] === null) {
    const key = config['aws.access.key.id'] ?? config['aws.secret.access.key']
    if (key !== null) problems['aws.lambda.region'] = 'A region is required with an access key'
  } else if (config['http.headers.authorization'] !== null) {
    problems['http.headers.authorization'] = 'This header conflicts with AWS request signing. Remove one of them'
  }
  return problems
}

function openTask(context: SinkContext<typeof httpSinkConfig>): SinkTask {
  const { config, props, signal, reject, touch } = context
  const endpoint = new Endpoint(config, context)
  const isTolerant = props['errors.tolerance'] === 'all'
  const size = config['batching.enabled'] ? config['batch.max.size'] : 1
  /** Bisects a failed batch to isolate bad records. Only full batches and single records are retried. */
  const deliver = async (records: readonly SinkRecord[], isWhole: boolean, stop: AbortSignal): Promise<void> => {
    try {
      await endpoint.send(records, isWhole || records.length === 1, stop)
    } catch (error) {
      if (!(error instanceof DataError)) throw error
      if (records.length === 1 && isTolerant) return await reject(records[0]!, error)
      if (records.length === 1 || !(isTolerant || (error instanceof RecordRejectedError && error.isTooLarge))) {
        throw error
      }
      const half = Math.ceil(records.length / 2)
      for (const part of [records.slice(0, half), records.slice(half)]) await deliver(part, !isTolerant, stop)
    }
  }
  return {
    write: async (records) => {
      const failed = new AbortController()
      const stop = AbortSignal.any([signal, failed.signal])
      const run = async (lane: readonly SinkRecord[]): Promise<void> => {
        for (let at = 0; at < lane.length; at += size) await deliver(lane.slice(at, at + size), true, stop)
      }
      // Each request has a time limit, but together they may take longer than max.poll.interval.ms.
      const timer = setInterval(touch, TOUCH_INTERVAL_MS)
      try {
        await Promise.all(shardByKey(records, config).map((lane) => run(lane).catch((error) => failed.abort(error))))
      } finally {
        clearInterval(timer)
      }
      failed.signal.throwIfAborted()
    },
  }
}

/** Splits records into lists that can be sent concurrently. Records with the same key share a list. */
function shardByKey(records: readonly SinkRecord[], config: HttpSinkConfig): (readonly SinkRecord[])[] {
  const count = config['http.concurrency']
  if (count === 1) return [records]
  const lanes: SinkRecord[][] = []
  const byKey = new Map<unknown, SinkRecord[]>()
  for (const record of records) {
    const key = bytesOf(record.keySchema, record.key, config)?.toString('latin1') ?? record
    const lane = byKey.get(key) ?? (lanes[byKey.size % count] ??= [])
    byKey.set(key, lane)
    lane.push(record)
  }
  return lanes
}
