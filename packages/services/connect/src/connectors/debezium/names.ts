/** Names that Avro and Kafka allow. `mode` is the value of a setting `X.name.adjustment.mode`. */
import type { CaptureConfig } from './config.ts'

export function fieldName(name: string, mode: string): string {
  return adjustName(name, mode, false)
}

export function schemaName(name: string, mode: string): string {
  return adjustName(name, mode, true)
}

export function topicName(parts: readonly string[], delimiter: string): string {
  const name = parts.join(delimiter).replaceAll(/[^\w.-]/g, '_')
  return name.slice(0, 249)
}

export function tableTopic(config: CaptureConfig, table: readonly string[]): string {
  return topicName([config['topic.prefix'], ...table], config['topic.delimiter'])
}

function adjustName(name: string, mode: string, hasDots: boolean): string {
  if (mode === 'none') return name
  // With avro_unicode, the underscore is the escape character, so it must be escaped too.
  return name.replaceAll(/^\d|[^a-zA-Z\d]/g, (char, position: number) => {
    if (char === '.' && hasDots && position > 0) return char
    if (mode === 'avro') return /\d/.test(char) ? `_${char}` : '_'
    const code = char.charCodeAt(0).toString(16)
    return `_u${code.length <= 2 ? '00' : ''}${code}`
  })
}
