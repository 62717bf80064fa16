import type { RegistryConnection } from '@ottla/base'
import type { ConsumerRecord } from '@ottla/client'
import type { Plugin } from '../config/plugin.ts'
import type { Props } from '../config/read.ts'
import type { Data } from '../data/schema.ts'

/**
 * Converts data to the bytes of a record and back. Throws a DataError, or a RetriableError if another system is away.
 */
export interface Converter {
  toBytes(topic: string, data: Data): Buffer | null | Promise<Buffer | null>
  fromBytes(topic: string, bytes: Buffer | null, headers?: ConsumerRecord['headers']): Data | Promise<Data>
  /** True once it has read or written encrypted data. From then on, an error about a record may quote a secret. */
  readonly hasSecrets?: boolean
  /** A task sets it, for the rules with the action DLQ. */
  sendDeadLetter?: RegistryConnection['sendDeadLetter']
}

export interface ConverterType extends Plugin {
  /** Where the list of plugins offers it. Default: for records and for headers. */
  readonly only?: 'records' | 'headers'
  /** `part` is what the converter is used for. */
  readonly make: (props: Props, part: 'key' | 'value') => Converter
}
