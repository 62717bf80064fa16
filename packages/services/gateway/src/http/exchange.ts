import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Clock } from '@ottla/base'
import { type ControlResources } from '@ottla/base/system-topics'
import { type Context, parseJsonBody, readBody, SAFE_HEADERS, validateInput } from '@ottla/http'
import type { Caller } from '@ottla/service-kit'
import type * as v from 'valibot'
import { GatewayError } from '../errors.ts'
import type { Meters } from '../meters.ts'
import type { ConflictCheck } from '../records/conflict-check.ts'
import type { Grant, TokenProducers } from '../tokens.ts'
import type { EventMemory } from './event-memory.ts'
import { parsePartitionIndex, parseTopicName, queryOf } from './parameters.ts'
import type { RequestMemory } from './request-memory.ts'
import type { Sender } from './sender.ts'

/** For receiving a request body, and for sending a large response. */
const TRANSFER_TIMEOUT_MS = 30_000
/** A response of this size fits into the socket's buffer. */
const SMALL_RESPONSE_BYTES = 16 * 1024
const NO_BODY = Buffer.alloc(0)

/** What all requests of a gateway share. */
interface SharedState {
  readonly clock: Clock
  readonly meters: Meters
  readonly eventMemory: EventMemory
  readonly tokenProducers: TokenProducers
  readonly conflictCheck: ConflictCheck
}

/**
 * An authenticated request and its response. It uses Node's objects directly, because the streams of `Request` and
 * `Response` cost more than the rest of a produce request.
 */
export class Exchange {
  readonly incoming: IncomingMessage
  readonly outgoing: ServerResponse
  readonly caller: Caller
  /** null if the request has no token. */
  readonly grant: Grant | null
  readonly params: Readonly<Record<string, string>>
  readonly query: URLSearchParams
  readonly clock: Clock
  readonly shared: SharedState
  readonly memory: RequestMemory
  readonly control: ControlResources
  /** The bytes that `json` has read. */
  body: Buffer = NO_BODY

  constructor(c: Context<object, Sender>, shared: SharedState, memory: RequestMemory, control: ControlResources) {
    this.incoming = c.env.incoming
    this.outgoing = c.env.outgoing
    this.caller = c.get('user').caller
    this.grant = c.get('user').grant
    this.params = c.req.param()
    this.query = queryOf(this.incoming)
    this.clock = shared.clock
    this.shared = shared
    this.memory = memory
    this.control = control
  }

  get isDisconnected(): boolean {
    return this.outgoing.destroyed
  }

  get topic(): string {
    return parseTopicName(this.params['topic']!, this.control)
  }

  get partition(): number {
    return parsePartitionIndex(this.params['partition']!)
  }

  /** Reads and validates the body. `code` is the error code for a body that violates the schema. */
  async json<T>(schema: v.GenericSchema<unknown, T>, code = 422): Promise<T> {
    const timeout = { clock: this.clock, ms: TRANSFER_TIMEOUT_MS }
    this.body = await readBody(this, { timeout, reserve: this.memory.reserve })
    return await this.caller.cpu.run(() =>
      validateInput(schema, parseJsonBody(this.body, 'exact'), (message) => new GatewayError(code, message)),
    )
  }

  /** A large response is charged to the sender until it has been sent. Throws like `Quota.acquire`. */
  respond(status: number, type: string, json: string): void {
    const { outgoing } = this
    const size = Buffer.byteLength(json)
    if (size > SMALL_RESPONSE_BYTES && !this.isDisconnected) {
      outgoing.once('close', this.memory.reserveResponse(size))
      const timer = this.clock.schedule(TRANSFER_TIMEOUT_MS, () => outgoing.destroy())
      outgoing.once('close', () => timer.cancel())
    }
    outgoing.writeHead(status, { 'content-type': type, 'content-length': size, ...SAFE_HEADERS }).end(json)
  }
}
