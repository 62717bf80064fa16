import type { Origin } from './record.ts'

/** A topology is wrong, or a record cannot be processed. The message says what to change. */
export class StreamsError extends Error {
  override readonly name: string = 'StreamsError'
}

/** A step has failed. Names the step and the input record, so that you can look at it. */
export class ProcessingError extends StreamsError {
  override readonly name = 'ProcessingError'
  readonly step: string
  readonly origin: Origin

  constructor(step: string, origin: Origin, cause: unknown) {
    const { topic, partition, offset } = origin
    const reason = cause instanceof Error ? cause.message : String(cause)
    const place =
      partition < 0 ? 'in a timer' : `for the record of "${topic}", partition ${partition}, offset ${offset}`
    super(`"${step}" failed ${place}: ${reason}`, { cause })
    this.step = step
    this.origin = { topic, partition, offset }
  }
}
