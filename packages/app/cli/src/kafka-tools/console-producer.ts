/** `kafka-console-producer`. */

import type { CompressionName, ProducerRecord } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { decodeTextStream } from '@ottla/io-node/text-files'
import { lineRows, type Row } from '../produce/row.ts'
import { sendAll } from '../produce/send-all.ts'
import { CONNECTION_OPTIONS, type Tool, takeSettings, withCluster, words } from './tool.ts'

/** Tuning options of Java's producer, which do not affect which records are written. */
const TUNING_OPTIONS = words(`
  batch-size message-send-max-retries retry-backoff-ms timeout request-timeout-ms max-block-ms metadata-expiry-ms max-memory-bytes
  max-partition-memory-bytes socket-buffer-size`)
const TOPIC_CREATION_TIMEOUT_MS = 3000

export const consoleProducer: Tool = {
  description: 'sends each line of standard input as a record',
  flags: ['sync'],
  values:
    words(`${CONNECTION_OPTIONS.join(' ')} producer.config command-property producer-property topic compression-codec
    request-required-acks property reader-property line-reader ${TUNING_OPTIONS.join(' ')}`),
  run: async (options) => {
    const topic = options.required('topic')
    const reader = options.value('line-reader')
    if (reader !== undefined && !reader.endsWith('.LineMessageReader')) {
      throw new CliError(`--line-reader ${reader}: Java classes are not supported`)
    }
    const read = createLineReader(options.pairs('property', 'reader-property'))
    const settings = options.pairs('producer-property', 'command-property')
    const own = await takeSettings(options, settings, ['acks', 'compression.type'])
    const acks = parseAcks(options.value('request-required-acks') ?? own.get('acks') ?? 'all')
    const compression = (options.value('compression-codec') ?? own.get('compression.type') ?? 'none') as CompressionName
    await withCluster(
      options,
      async (kafka) => {
        const producer = kafka.producer({ acks, compression })
        const prompt = (): void => {
          if (process.stdin.isTTY) process.stdout.write('>')
        }
        const toRecord = ({ text, line }: Row): ProducerRecord => {
          prompt()
          return read(text, line)
        }
        prompt()
        const rows = lineRows(decodeTextStream(process.stdin, 'standard input'))
        await sendAll(producer, topic, rows, toRecord, options.has('sync') ? { maxInFlight: 1 } : {})
      },
      settings,
      { missingTopicTimeoutMs: TOPIC_CREATION_TIMEOUT_MS },
    )
  },
}

function parseAcks(text: string): 'all' | 1 | 0 {
  if (text === 'all' || text === '-1') return 'all'
  if (text === '1' || text === '0') return Number(text) as 0 | 1
  throw new CliError(`acks ${text}: expected all, 1 or 0`)
}

/**
 * Returns a function that makes a record from a line: `headers<TAB>key<TAB>value`, where headers and key are optional.
 */
function createLineReader(properties: ReadonlyMap<string, string>): (line: string, number: number) => ProducerRecord {
  const get = (key: string, fallback: string): string => properties.get(key) ?? fallback
  const isSet = (key: string): boolean => get(key, 'false').trim().toLowerCase() === 'true'
  const marker = properties.get('null.marker')
  const orNull = (text: string | null): string | null => (text === marker ? null : text)
  /** Splits the text at the first separator. */
  const split = (text: string, separator: string, what: string, number: number): [string | null, string] => {
    const at = text.indexOf(separator)
    if (at >= 0) return [text.slice(0, at), text.slice(at + separator.length)]
    if (isSet('ignore.error')) return [null, text]
    throw new CliError(`No ${what} found on line number ${number}: '${text}'`)
  }
  return (line, number) => {
    let rest = line
    const headers = Object.create(null) as Record<string, (string | null)[]>
    if (isSet('parse.headers')) {
      const [text, after] = split(rest, get('headers.delimiter', '\t'), 'headers delimiter', number)
      const pairs = text === null || text === '' || text === marker ? [] : text.split(get('headers.separator', ','))
      for (const pair of pairs) {
        const [name, value] = split(pair, get('headers.key.separator', ':'), 'header key separator', number)
        const values = (headers[name ?? pair] ??= [])
        values.push(name === null ? null : orNull(value))
      }
      rest = after
    }
    if (!isSet('parse.key')) return { value: orNull(rest), headers }
    const [key, value] = split(rest, get('key.separator', '\t'), 'key separator', number)
    return { key: orNull(key), value: orNull(value), headers }
  }
}
