/** Reads the windowed keys of Kafka Streams and SQL: the key, the end (sessions only), and then the start. */
import { after } from '@ottla/base'
import { string } from '../config/key.ts'
import { implemented } from '../config/other-settings.ts'
import { type Props, readConfig, withPrefix } from '../config/read.ts'
import { NULL_DATA, type Schema, struct } from '../data/schema.ts'
import { DataError } from '../errors.ts'
import { oncePerSchema } from '../transforms/transformation.ts'
import type { Converter, ConverterType } from './converter.ts'

export const WINDOWED_CONVERTER = 'ottla.connect.converters.WindowedConverter'

const config = {
  inner: string('The converter for the key without its window.'),
  'window.type': string('`time` for tumbling and hopping windows.', { default: 'time', oneOf: ['time', 'session'] }),
}

/** A key becomes a struct of `key`, `start` and, for sessions, `end`. Times are in epoch milliseconds. */
export function windowedConverterType(createInner: (name: string, props: Props) => Converter): ConverterType {
  return {
    class: WINDOWED_CONVERTER,
    restrictedTo: 'records',
    config,
    otherSettings: [implemented('The settings of the inner converter.', ['inner.*'])],
    create: (props) => {
      const { inner, 'window.type': type } = readConfig(config, props)
      return withWindow(createInner(inner, withPrefix(props, 'inner.')), type === 'session')
    },
  }
}

function withWindow(inner: Converter, isSession: boolean): Converter {
  const suffixBytes = isSession ? 16 : 8
  const time: Schema = { type: 'int64' }
  const schemaOf = oncePerSchema((key) => struct({ key, start: time, ...(isSession && { end: time }) }))
  return {
    get hasSecrets() {
      return inner.hasSecrets === true
    },
    isMasked: async (topic) => (await inner.isMasked?.(topic)) === true,
    toBytes: () => {
      throw new DataError('WindowedConverter supports only sink connectors')
    },
    fromBytes: (topic, bytes, headers) => {
      if (bytes === null) return NULL_DATA
      if (bytes.length < suffixBytes) throw new DataError(`a windowed key must have at least ${suffixBytes} bytes`)
      const start = Number(bytes.readBigInt64BE(bytes.length - 8))
      const bounds = isSession ? { start, end: Number(bytes.readBigInt64BE(bytes.length - 16)) } : { start }
      return after(inner.fromBytes(topic, bytes.subarray(0, -suffixBytes), headers), ({ schema, value }) => ({
        schema: schema && schemaOf(schema),
        value: { key: value, ...bounds },
      }))
    },
  }
}
