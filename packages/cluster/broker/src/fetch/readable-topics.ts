import type { Access } from '@ottla/dispatch'

/** The READ permissions of one request. A topic is authorized once, when the request first reads it. */
export class ReadableTopics {
  readonly #access: Access
  readonly #decisions = new Map<string, boolean>()

  constructor(access: Access) {
    this.#access = access
  }

  /** Authorizes new topics together, so that the audit log gets one denial. null stands for an unknown topic id. */
  authorize(topics: readonly (string | null)[]): void {
    const names: string[] = []
    for (const topic of topics) {
      if (topic === null || this.#decisions.has(topic)) continue
      this.#decisions.set(topic, false)
      names.push(topic)
    }
    if (names.length === 0) return
    const allowed = this.#access.authorize('READ', 'TOPIC', names)
    for (const name of names) this.#decisions.set(name, allowed.has(name))
  }

  has(topic: string): boolean {
    if (!this.#decisions.has(topic)) this.authorize([topic])
    return this.#decisions.get(topic) === true
  }
}
