import { statSync } from 'node:fs'
import type { SecureContextOptions } from 'node:tls'
import type { Clock, Logger } from '@ottla/base'
import { minOf } from '@ottla/base/arrays'
import type { BrokerConfig } from '@ottla/metadata'
import { readStores, skippedAlgorithms, storeFiles, worldReadableKeyFile } from './key-stores.ts'
import { checkReplacement } from './replacement.ts'
import { certificatesIn, expiryMs } from './trust-anchors.ts'

/** The minimum interval between checks for changed files. New connections trigger the checks. */
const POLL_INTERVAL_MS = 1000
const KEY_SOURCES = ['ssl.keystore.key', 'ssl.keystore.location']

/** One listener's certificates. Reloaded when files or dynamic configs change, unless the new ones are invalid. */
export class ListenerCertificates {
  readonly #staticConfig: BrokerConfig
  readonly #listener: string
  readonly #clock: Clock
  readonly #logger: Logger
  #config: BrokerConfig
  /** The dynamic configs in `#config`, as JSON. */
  #overridesJson = '[]'
  /** The value of `#overridesJson` from which `#contextOptions` was read. It lags if the stores were unusable. */
  #appliedOverridesJson = '[]'
  #contextOptions: SecureContextOptions
  #lastFingerprint: string
  #nextPollMs: number
  /** When the next entry of the truststore expires, which requires a reload. */
  #trustExpiryMs: number

  /** Throws ConfigError. */
  constructor(config: BrokerConfig, listener: string, clock: Clock, logger: Logger) {
    this.#staticConfig = config
    this.#config = config
    this.#listener = listener
    this.#clock = clock
    this.#logger = logger
    this.#contextOptions = readStores(config, listener, clock.now())
    this.#trustExpiryMs = this.#nextTrustExpiryMs()
    this.#lastFingerprint = this.#fingerprint()
    this.#nextPollMs = clock.monotonic() + POLL_INTERVAL_MS
    const skipped = skippedAlgorithms(config, listener).join()
    if (skipped !== '') {
      logger.log('warn', 'not offering obsolete TLS protocols or cipher suites', { listener, skipped })
    }
    const exposedKeyFile = worldReadableKeyFile(config, listener)
    if (exposedKeyFile === null) return
    logger.log('warn', `all users of this machine can read the private key: run chmod o-r ${exposedKeyFile}`, {
      listener,
    })
  }

  /** Returns the same object until the certificates change. */
  readonly context = (): SecureContextOptions => {
    if (this.#clock.monotonic() >= this.#nextPollMs) this.#reloadIfChanged()
    return this.#contextOptions
  }

  /** Throws ConfigError if these dynamic configs of the node name certificates that must not be used. */
  check(dynamic: ReadonlyMap<string, string>): void {
    const overrides = this.#listenerOverrides(dynamic)
    // Stores that failed to load are checked again, so that a broker does not start with the ones they replaced.
    if (JSON.stringify(overrides) !== this.#appliedOverridesJson) this.#read(this.#withOverrides(overrides))
  }

  reconfigure(dynamic: ReadonlyMap<string, string>): void {
    const overrides = this.#listenerOverrides(dynamic)
    if (JSON.stringify(overrides) === this.#overridesJson) return
    this.#overridesJson = JSON.stringify(overrides)
    this.#config = this.#withOverrides(overrides)
    this.#reloadIfChanged()
  }

  #listenerOverrides(dynamic: ReadonlyMap<string, string>): [string, string][] {
    const prefix = `listener.name.${this.#listener.toLowerCase()}.ssl.`
    const isStoreKey = (key: string): boolean => key.startsWith(prefix) && /^(key|trust)/.test(key.slice(prefix.length))
    return [...dynamic].filter(([key]) => isStoreKey(key)).sort(([a], [b]) => (a < b ? -1 : 1))
  }

  #withOverrides(overrides: readonly [string, string][]): BrokerConfig {
    return this.#staticConfig.withOverrides(new Map(overrides))
  }

  #read(config: BrokerConfig): SecureContextOptions {
    const isKeyDynamic = KEY_SOURCES.some(
      (key) => config.ofListener(this.#listener, key) !== this.#staticConfig.ofListener(this.#listener, key),
    )
    const next = readStores(config, this.#listener, this.#clock.now(), isKeyDynamic)
    checkReplacement(config, this.#listener, this.#contextOptions, next, this.#clock.now())
    return next
  }

  #reloadIfChanged(): void {
    const listener = this.#listener
    this.#nextPollMs = this.#clock.monotonic() + POLL_INTERVAL_MS
    const state = this.#fingerprint()
    if (state === this.#lastFingerprint && this.#clock.now() <= this.#trustExpiryMs) return
    this.#lastFingerprint = state
    try {
      this.#contextOptions = this.#read(this.#config)
      this.#appliedOverridesJson = this.#overridesJson
      const files = storeFiles(this.#config, listener).join(',')
      this.#logger.log('info', 'loaded new TLS certificates', { listener, files })
    } catch (error) {
      this.#logger.log('error', 'failed to load the new TLS certificates; keeping the previous ones', {
        listener,
        error,
      })
    }
    this.#trustExpiryMs = this.#nextTrustExpiryMs()
  }

  #nextTrustExpiryMs(): number {
    const expiries = certificatesIn(this.#contextOptions.ca).map(expiryMs)
    return minOf(expiries.filter((timeMs) => timeMs >= this.#clock.now()))
  }

  #fingerprint(): string {
    return [this.#overridesJson, ...storeFiles(this.#config, this.#listener).map(fileFingerprint)].join()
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
