/** The cost of a completed request, for quotas. */
export interface RequestCost {
  readonly apiKey: number
  readonly request: object
  /** The size of the request. */
  readonly bytes: number
  /** The handler's processing time, excluding waits. */
  readonly busyMs: number
}

/** The cost of a request, with what is known only after the response. */
export interface RequestUsage extends RequestCost {
  readonly responseBytes: number
  /** How long the connection was muted. */
  readonly throttleMs: number
}
