import type { EncryptionObserver } from '@ottla/base'
import { toError } from '../errors.ts'

/** Learns from a consumer's serdes what they decrypt, to keep it out of spans, logs and dead letters. */
export class DecryptedTopics {
  readonly #topics = { key: new Set<string>(), value: new Set<string>() }
  readonly observer: EncryptionObserver = {
    encrypted: () => {},
    decrypted: ({ topic, part }) => void this.#topics[part].add(topic),
  }

  hasDecryptedKeys(topic: string): boolean {
    return this.#topics.key.has(topic)
  }

  /** Keeps only the name of an error that could quote a decrypted value. */
  redact(topic: string, thrown: unknown): Error {
    const error = toError(thrown)
    if (!this.#topics.key.has(topic) && !this.#topics.value.has(topic)) return error
    const { name } = error
    return Object.assign(new Error(`${name}: the details are hidden, because the topic has encrypted data`), { name })
  }
}
