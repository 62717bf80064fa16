import { stringifyJson } from '@ottla/base'
import type { ProcessorSupplier } from '../runtime/processor.ts'
import type { PrintOptions } from './options.ts'
import { peek } from './stream-steps.ts'

export function print<K, V>(name: string, options: PrintOptions<K, V>): ProcessorSupplier {
  const { label = name, mapper, write = console.log } = options
  const text = (part: unknown): string =>
    typeof part === 'string' || typeof part === 'bigint' ? String(part) : stringifyJson(part)
  return peek((key: K, value: V) => write(`[${label}]: ${mapper?.(key, value) ?? `${text(key)}, ${text(value)}`}`))
}
