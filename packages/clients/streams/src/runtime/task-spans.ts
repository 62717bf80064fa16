import { adoptByHeaders, type OpenSpan, type Spans } from '@ottla/client/internal'
import type { InputRecord, Origin, OutputRecord, RawRecord } from '../record.ts'

interface ProcessingSpan {
  readonly span: OpenSpan
  /** The calls for this record that have not ended. The span ends with the last one. */
  pendingCalls: number
}

/**
 * Creates a span per input record. Spans follow record origins instead of the call stack, because steps can be async
 * and caches defer forwarding.
 */
export class TaskSpans {
  readonly #spans: Spans
  readonly #byInput = new WeakMap<RawRecord, ProcessingSpan>()
  #current: ProcessingSpan | undefined

  constructor(spans: Spans) {
    this.#spans = spans
  }

  process(input: InputRecord, run: (input: InputRecord) => void): void {
    const processing = { span: this.#spans.process(input)!, pendingCalls: 1 }
    this.#byInput.set(input, processing)
    try {
      this.#enter(processing, () => run(input))
    } finally {
      release(processing)
    }
  }

  /** Wraps `run` and `use` so that they execute in their record's span. */
  call<T>(origin: Origin, run: () => T | Promise<T>, use: (result: T) => void): [typeof run, typeof use] {
    const processing = origin.record && this.#byInput.get(origin.record)
    if (processing !== undefined) processing.pendingCalls++
    const useAndRelease = (result: T): void => {
      this.#enter(processing, () => use(result))
      if (processing !== undefined) release(processing)
    }
    return [() => this.#enter(processing, run), useAndRelease]
  }

  fail({ record }: Origin, error: unknown): void {
    if (record !== undefined) this.#byInput.get(record)?.span.fail(error)
  }

  /** Marks an output record for tracing, under `origin` or else the running call. Changelog records are not traced. */
  adopt(output: OutputRecord, origin?: Origin): OutputRecord {
    const processing = origin === undefined ? this.#current : origin.record && this.#byInput.get(origin.record)
    if (processing === undefined) adoptByHeaders(output)
    else processing.span.adopt(output)
    return output
  }

  #enter<T>(processing: ProcessingSpan | undefined, run: () => T): T {
    const before = this.#current
    this.#current = processing
    try {
      return processing === undefined ? run() : processing.span.enter(run)
    } finally {
      this.#current = before
    }
  }
}

function release(processing: ProcessingSpan): void {
  if (--processing.pendingCalls === 0) processing.span.end()
}
