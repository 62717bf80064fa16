/** What an answered request has cost. Quotas count it. */
export interface RequestCost {
  readonly apiKey: number
  readonly request: object
  /** The size of the request. */
  readonly bytes: number
  /** The time in ms for which the handler has kept the process busy. Waiting does not count. */
  readonly busyMs: number
}
