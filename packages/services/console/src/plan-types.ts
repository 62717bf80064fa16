/** What a change would do. A route that has the parameter `preview` returns it instead of making the change. */
export interface Plan {
  readonly effects: readonly string[]
  readonly settings: readonly PlannedSetting[]
  readonly warnings: readonly string[]
  /** The name that the user must type, because data will be lost. */
  readonly confirmation: string | null
  /** Repeat the request with this as `plan` in its body. null if nothing would change: `warnings` gives the reason. */
  readonly token: string | null
}

export interface PlannedSetting {
  readonly name: string
  /** null for a secret. */
  readonly before: string | null
  /** null for a secret, and for a reset. */
  readonly after: string | null
  readonly isReset: boolean
}
