/** Sends records to an HTTP address. The settings are those of Aiven's HTTP sink. */

import { setTimeout as pause } from 'node:timers/promises'
import { responseText, webAddress } from '@ottla/base'
import { boolean, int, long, password, string } from '../config/key.ts'
import { type Connector, type SinkRecord, sinkConnector } from '../connector.ts'
import { textOf } from '../converters/simple.ts'

const config = {
  'http.url': string('The address that gets the records with POST.', {
    check: (url: string) => (URL.canParse(url) ? null : 'Not a URL'),
  }),
  'http.headers.content.type': string('The content type of the requests.', { default: 'application/json' }),
  'http.headers.authorization': password('The header `authorization`.', { default: null }),
  'http.timeout': int('The time for a response, in seconds.', { default: 30 }),
  'batching.enabled': boolean('Whether one request has many records.', { default: false }),
  'batch.max.size': int('The largest number of records in a request.', { default: 500 }),
  'batch.prefix': string('The text before the records.', { default: '' }),
  'batch.separator': string('The text between two records.', { default: '\n' }),
  'batch.suffix': string('The text after the records.', { default: '' }),
  'max.retries': int('The number of new attempts if a request fails.', { default: 1 }),
  'retry.backoff.ms': long('The pause before a new attempt.', { default: 3000 }),
}

export const httpSink: Connector = sinkConnector({
  class: 'io.aiven.kafka.connect.http.HttpSinkConnector',
  version: '1.0.0',
  config,
  open: ({ config: settings, signal }) => {
    const { url, host, authorization: login } = webAddress(settings['http.url'])
    const authorization = settings['http.headers.authorization'] ?? login
    const headers = {
      'content-type': settings['http.headers.content.type'],
      ...(authorization === null ? {} : { authorization }),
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
    const size = settings['batching.enabled'] ? settings['batch.max.size'] : 1
    return {
      write: async (records) => {
        for (let at = 0; at < records.length; at += size) {
          const batch = records.slice(at, at + size).map(valueOf)
          const joined = batch.join(settings['batch.separator'])
          await send(size === 1 ? joined : settings['batch.prefix'] + joined + settings['batch.suffix'])
        }
      },
    }
  },
})

function valueOf({ value, valueSchema }: SinkRecord): string {
  return value === null ? '' : textOf(valueSchema, value)
}
