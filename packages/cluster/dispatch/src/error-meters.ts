import type { Meter } from '@ottla/base'
import { errorInfo } from '@ottla/protocol'

/** Kafka's ErrorsPerSec for one API: counts every error code in its responses, including NONE. */
export class ErrorMeters {
  readonly #meters = new Map<number, Meter>()
  readonly #createMeter: (errorName: string) => Meter

  constructor(createMeter: (errorName: string) => Meter) {
    this.#createMeter = createMeter
  }

  of(errorCode: number): Meter {
    let meter = this.#meters.get(errorCode)
    if (meter === undefined) this.#meters.set(errorCode, (meter = this.#createMeter(errorInfo(errorCode).name)))
    return meter
  }

  /** Results for topics, partitions and other resources are always nested in arrays of structs. */
  record(struct: object): void {
    const fields = struct as Readonly<Record<string, unknown>>
    const errorCode = fields['errorCode'] ?? fields['partitionErrorCode']
    if (typeof errorCode === 'number') this.of(errorCode).mark(1)
    for (const name in fields) {
      const value = fields[name]
      if (name === 'records' || !Array.isArray(value) || typeof value[0] !== 'object') continue
      for (const element of value as readonly object[]) {
        if (!ArrayBuffer.isView(element)) this.record(element)
      }
    }
  }
}
