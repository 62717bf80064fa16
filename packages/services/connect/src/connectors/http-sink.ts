/** Sends records to an HTTP address. The settings are those of Aiven's HTTP sink. */

import { setTimeout as pause } from 'node:timers/promises'
import { responseText, webAddress } from '@ottla/base'
import { boolean, int, list, long, password, string } from '../config/key.ts'
import { noEffect, refused } from '../config/other-settings.ts'
import { type Connector, type SinkRecord, sinkConnector } from '../connector.ts'
import type { JsonOptions } from '../converters/json-value.ts'
import { textOf } from '../converters/simple.ts'

const config = {
  'http.url': string('The address that gets the records with POST.', {
    check: (url: string) => (URL.canParse(url) ? null : 'Not a URL'),
  }),
  'http.headers.content.type': string('The content type of the requests.', { default: 'application/json' }),
  'http.headers.authorization': password('The header `authorization`.', { default: null }),
  'http.headers.additional': list('More headers, each as `NAME:VALUE`.', {
    default: [],
    check: (all: readonly string[]) => (all.every((one) => /^[\w-]+:/.test(one)) ? null : 'Write NAME:VALUE'),
  }),
  'decimal.format': string('Decimals as bytes (BASE64) or as numbers (NUMERIC).', {
    default: 'BASE64',
    oneOf: ['BASE64', 'NUMERIC', 'base64', 'numeric'],
  }),
  'http.timeout': int('The time for a response, in seconds.', { default: 30 }),
  'batching.enabled': boolean('Whether one request has many records.', { default: false }),
  'batch.max.size': int('The largest number of records in a request.', {
    default: 500,
    check: (size: number) => (size > 0 ? null : 'Value must be at least 1'),
  }),
  'batch.prefix': string('The string before the records.', { default: '' }),
  'batch.separator': string('The string between two records.', { default: '\n' }),
  'batch.suffix': string('The string after the records.', { default: '\n' }),
  'max.retries': int('The number of new attempts if a request fails.', { default: 1 }),
  'retry.backoff.ms': long('The pause before a new attempt.', { default: 3000 }),
}

export const httpSink: Connector = sinkConnector({
  class: 'io.aiven.kafka.connect.http.HttpSinkConnector',
  version: '1.0.0',
  config,
  otherSettings: [
    noEffect('`retry.backoff.ms` is the pause before each new attempt.', ['kafka.retry.backoff.ms']),
    noEffect('They belong to features that are refused.', [
      'oauth2.*',
      'http.proxy.port',
      'http.ssl.truststore.password',
    ]),
    refused('Put a token into http.headers.authorization.', ['http.authorization.type'], ['none', 'static']),
    refused('The worker connects directly.', ['http.proxy.host']),
    refused(
      'Name your certificate authority in the environment variable NODE_EXTRA_CA_CERTS.',
      ['http.ssl.trust.all.certs', 'http.ssl.truststore.location'],
      ['false'],
    ),
  ],
  open: ({ config: settings, signal }) => {
    const { url, host, authorization: login } = webAddress(settings['http.url'])
    const authorization = settings['http.headers.authorization'] ?? login
    const headers = {
      'content-type': settings['http.headers.content.type'],
      ...(authorization === null ? {} : { authorization }),
      ...Object.fromEntries(settings['http.headers.additional'].map(headerOf)),
    }
    const post = async (body: string): Promise<void> => {
      const limit = AbortSignal.any([signal, AbortSignal.timeout(settings['http.timeout'] * 1000)])
      const response = await fetch(url, { method: 'POST', headers, body, signal: limit })
      // The connection is free for the next request when the response was read.
      await responseText(response)
      if (!response.ok) throw new Error(`${host} responded with ${response.status}`)
    }
    const send = async (body: string): Promise<void> => {
      for (let left = settings['max.retries']; ; left--) {
        try {
          await post(body)
          return
        } catch (error) {
          if (left <= 0 || signal.aborted) throw error
          await pause(settings['retry.backoff.ms'], undefined, { signal }).catch(() => {})
        }
      }
    }
    const decimals = settings['decimal.format'].toUpperCase() as JsonOptions['decimals']
    const size = settings['batching.enabled'] ? settings['batch.max.size'] : 1
    return {
      write: async (records) => {
        for (let at = 0; at < records.length; at += size) {
          const batch = records.slice(at, at + size).map((record) => valueOf(record, decimals))
          const joined = batch.join(settings['batch.separator'])
          await send(
            settings['batching.enabled'] ? settings['batch.prefix'] + joined + settings['batch.suffix'] : joined,
          )
        }
      },
    }
  },
})

function headerOf(line: string): [string, string] {
  const at = line.indexOf(':')
  return [line.slice(0, at).toLowerCase(), line.slice(at + 1).trim()]
}

function valueOf({ value, valueSchema }: SinkRecord, decimals: JsonOptions['decimals']): string {
  return value === null ? '' : textOf(valueSchema, value, decimals)
}
