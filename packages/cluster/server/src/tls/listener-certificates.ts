import { statSync } from 'node:fs'
import type { SecureContextOptions } from 'node:tls'
import type { Clock, Logger } from '@ottla/base'
import { BrokerConfig } from '@ottla/metadata'
import { readStores, storeFiles, worldReadableKeyFile } from './key-stores.ts'
import { checkReplacement } from './replacement.ts'

/** The minimum interval between checks for changed files. New connections trigger the checks. */
const POLL_INTERVAL_MS = 1000

/** One listener's certificates. Reloaded when files or dynamic configs change, unless the new ones are invalid. */
export class ListenerCertificates {
  readonly #static: BrokerConfig
  readonly #listener: string
  readonly #clock: Clock
  readonly #logger: Logger
  #config: BrokerConfig
  /** The dynamic configs in `#config`, as JSON. */
  #dynamic = '[]'
  /** The value of `#dynamic` from which `#context` was read. It lags behind if the stores were unusable. */
  #applied = '[]'
  #context: SecureContextOptions
  #lastFingerprint: string
  #nextPollMs: number

  /** Throws ConfigError. */
  constructor(config: BrokerConfig, listener: string, clock: Clock, logger: Logger) {
    this.#static = config
    this.#config = config
    this.#listener = listener
    this.#clock = clock
    this.#logger = logger
    this.#context = readStores(config, listener, clock.now())
    this.#lastFingerprint = this.#fingerprint()
    this.#nextPollMs = clock.monotonic() + POLL_INTERVAL_MS
    const open = worldReadableKeyFile(config, listener)
    if (open === null) return
    logger.log('warn', `all users of this machine can read the private key: run chmod o-r ${open}`, { listener })
  }

  /** Returns the same object until the certificates change. */
  readonly context = (): SecureContextOptions => {
    if (this.#clock.monotonic() >= this.#nextPollMs) this.#reloadIfChanged()
    return this.#context
  }

  /** Throws ConfigError if these dynamic configs of the node name certificates that must not be used. */
  check(dynamic: ReadonlyMap<string, string>): void {
    const own = this.#listenerOverrides(dynamic)
    // An outdated keystore is harmless, but an outdated truststore may admit clients that the operator has excluded.
    const hasTruststore = own.some(([key]) => key.includes('.ssl.truststore.'))
    const accepted = hasTruststore ? this.#applied : this.#dynamic
    if (JSON.stringify(own) !== accepted) this.#read(this.#withOverrides(own))
  }

  reconfigure(dynamic: ReadonlyMap<string, string>): void {
    const own = this.#listenerOverrides(dynamic)
    if (JSON.stringify(own) === this.#dynamic) return
    this.#dynamic = JSON.stringify(own)
    this.#config = this.#withOverrides(own)
    this.#reloadIfChanged()
  }

  #listenerOverrides(dynamic: ReadonlyMap<string, string>): [string, string][] {
    const prefix = `listener.name.${this.#listener.toLowerCase()}.ssl.`
    const isOwn = (key: string): boolean => key.startsWith(prefix) && /^(key|trust)/.test(key.slice(prefix.length))
    return [...dynamic].filter(([key]) => isOwn(key)).sort(([a], [b]) => (a < b ? -1 : 1))
  }

  #withOverrides(own: readonly [string, string][]): BrokerConfig {
    return new BrokerConfig(new Map([...this.#static.properties, ...own]))
  }

  #read(config: BrokerConfig): SecureContextOptions {
    const next = readStores(config, this.#listener, this.#clock.now())
    checkReplacement(config, this.#listener, this.#context, next, this.#clock.now())
    return next
  }

  #reloadIfChanged(): void {
    const listener = this.#listener
    this.#nextPollMs = this.#clock.monotonic() + POLL_INTERVAL_MS
    const state = this.#fingerprint()
    if (state === this.#lastFingerprint) return
    this.#lastFingerprint = state
    try {
      this.#context = this.#read(this.#config)
      this.#applied = this.#dynamic
      const files = storeFiles(this.#config, listener).join(',')
      this.#logger.log('info', 'new certificates are in use', { listener, files })
    } catch (error) {
      this.#logger.log('error', 'the new certificates cannot be used; the old ones stay in use', { listener, error })
    }
  }

  #fingerprint(): string {
    return [this.#dynamic, ...storeFiles(this.#config, this.#listener).map(fileFingerprint)].join()
  }
}

function fileFingerprint(file: string): string {
  try {
    const { ino, size, mtimeMs } = statSync(file)
    return `${ino} ${size} ${mtimeMs}`
  } catch {
    // The subsequent read reports the error.
    return 'missing'
  }
}
