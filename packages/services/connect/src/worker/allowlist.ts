/**
 * Restricts the files and addresses that connectors can access. Otherwise anyone who may create a connector could read
 * the worker's credentials or send requests into its network. This constrains user-supplied settings; it does not
 * sandbox connector code.
 *
 * Addresses are checked when Node opens a socket. Checking the settings would miss redirects, other replica set
 * members, and differences in how drivers parse URLs.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { lstatSync, realpathSync } from 'node:fs'
import { Socket } from 'node:net'
import { basename, dirname, join, resolve, sep } from 'node:path'
import type { Network } from '@ottla/base'
import { guardRequests } from '@ottla/http-client'
import { ConfigError } from '../errors.ts'
import { type LoginGrants, withLoginGrants } from './login-policy.ts'
import type { WorkerConfig } from './settings.ts'

const PATHS_CONFIG = 'ottla.connector.allowed.paths'
const ADDRESSES_CONFIG = 'ottla.connector.allowed.addresses'
/** `host`, `*.domain` or `[IPv6]`, each with an optional port. */
const ADDRESS_PATTERN = /^(\*|(?:\*\.)?[\w.-]+|\[[\da-f:.]+\])(?::(\d{1,5}))?$/

interface Scope {
  /** null means unrestricted. */
  readonly paths: readonly string[] | null
  readonly addresses: readonly { readonly host: string; readonly port: number | null }[] | null
  readonly refused: AbortController
}

const scopes = new AsyncLocalStorage<Scope | undefined>()
let isGuarded = false
/** True while the client of the worker opens a connection to a broker. */
let isExempt = false

export class Allowlist {
  readonly #limits: Omit<Scope, 'refused'>
  readonly #logins: LoginGrants

  /** With authentication, a missing setting allows nothing. `brokers` is the network of the worker's own client. */
  constructor(config: WorkerConfig, hasAuthentication: boolean, brokers: Network, trustsLogins = false) {
    this.#logins = trustsLogins ? 'trusted' : config
    const defaultValue = hasAuthentication ? [] : null
    const addresses = (config[ADDRESSES_CONFIG] ?? defaultValue)?.map(parseAddress) ?? null
    this.#limits = { paths: config[PATHS_CONFIG] ?? defaultValue, addresses }
    if (addresses === null) return
    guardSockets()
    exemptNetwork(brokers)
  }

  /**
   * Runs connector code. A denied connection aborts the signal and rejects with a ConfigError, because the connector
   * would otherwise mistake it for an outage and retry forever.
   */
  async run<T>(work: (refused: AbortSignal) => Promise<T>): Promise<T> {
    const refused = new AbortController()
    const isLimited = this.#limits.paths !== null || this.#limits.addresses !== null
    const done = withLoginGrants(this.#logins, () =>
      isLimited ? scopes.run({ ...this.#limits, refused }, work, refused.signal) : work(refused.signal),
    )
    return await done.finally(() => refused.signal.throwIfAborted())
  }
}

/** Runs the worker's own code without the restrictions of the connector that calls it. */
export function outsideAllowlist<T>(work: () => T): T {
  return scopes.getStore() === undefined ? work() : scopes.run(undefined, work)
}

/** Returns the path that the running connector must open instead of `path`. Throws a ConfigError. */
export function allowedPath(path: string): string {
  const paths = scopes.getStore()?.paths ?? null
  if (paths === null) return path
  const real = resolveRealPath(path)
  const isInside = (allowed: string | null): boolean =>
    allowed !== null && `${real}${sep}`.startsWith(join(allowed, sep))
  if (
    real !== null &&
    paths
      .filter((path) => path !== '')
      .map(resolveRealPath)
      .some(isInside)
  ) {
    return real
  }
  throw new ConfigError(`connectors may not use ${path}: it is not in ${PATHS_CONFIG} in the worker's settings`)
}

/** Checks a path setting against the allowlist. Returns the error by setting name. */
export function validatePath(setting: string, path: string): Readonly<Record<string, string>> {
  try {
    allowedPath(path)
    return {}
  } catch (error) {
    return { [setting]: (error as Error).message }
  }
}

/** Resolves symlinks. Trailing components need not exist. Returns null on failure, as for a dangling link. */
function resolveRealPath(given: string): string | null {
  const missing: string[] = []
  try {
    let path = resolve(given)
    for (; lstatSync(path, { throwIfNoEntry: false }) === undefined; path = dirname(path)) {
      if (path === dirname(path)) return null
      missing.unshift(basename(path))
    }
    return join(realpathSync(path), ...missing)
  } catch {
    return null
  }
}

function parseAddress(entry: string): NonNullable<Scope['addresses']>[number] {
  const [, host, port] = ADDRESS_PATTERN.exec(entry.toLowerCase()) ?? []
  if (host === undefined) {
    throw new ConfigError(
      `${ADDRESSES_CONFIG} contains the invalid entry "${entry}". Expected HOST, HOST:PORT, *.DOMAIN or *`,
    )
  }
  return { host: host.replace(/^\[|\]$/g, ''), port: port === undefined ? null : Number(port) }
}

/** `args` are those of `Socket.connect`. Node itself passes them as one array. Throws a ConfigError. */
function checkConnect({ addresses }: Scope, args: readonly unknown[]): void {
  const [first, second] = Array.isArray(args[0]) ? (args[0] as unknown[]) : args
  const isPath = typeof first === 'string' && Number.isNaN(Number(first))
  const loose = isPath ? { path: first } : { port: first, host: second }
  const { path, host, port } = (typeof first === 'object' ? first : loose) as Record<string, unknown>
  if (typeof path === 'string' && path !== '') return void allowedPath(path)
  const name = typeof host === 'string' && host !== '' ? host.toLowerCase() : 'localhost'
  // The resolver would stop reading at a NUL.
  const hasName = (allowed: string): boolean =>
    allowed.startsWith('*') ? name.endsWith(allowed.slice(1)) && !name.includes('\0') : name === allowed
  if (
    addresses?.some((address) => hasName(address.host) && (address.port === null || address.port === Number(port))) !==
    false
  ) {
    return
  }
  const shown = `${name}:${Number(port)}`
  throw new ConfigError(`connectors may not reach ${shown}: it is not in ${ADDRESSES_CONFIG} in the worker's settings`)
}

/** A socket does not reveal the target of an HTTP request: it may lead to a proxy, or be open already. */
function checkRequest<T>({ protocol, hostname, port }: URL, send: () => T): T {
  const scope = scopes.getStore()
  if (scope === undefined) return send()
  try {
    checkConnect(scope, [{ host: hostname.replace(/^\[|\]$/g, ''), port: port || (protocol === 'https:' ? 443 : 80) }])
  } catch (error) {
    scope.refused.abort(error)
    throw error
  }
  // The proxy itself need not be allowed, or connectors could reach any address through it.
  return outsideAllowlist(send)
}

/** TLS, `fetch` and all drivers connect with this method. Code outside `Allowlist.run` is not affected. */
function guardSockets(): void {
  if (isGuarded) return
  isGuarded = true
  guardRequests(checkRequest)
  const connect = Reflect.get(Socket.prototype, 'connect') as (...args: unknown[]) => Socket
  Socket.prototype.connect = function (this: Socket, ...args: unknown[]): Socket {
    const scope = isExempt ? undefined : scopes.getStore()
    try {
      if (scope !== undefined) checkConnect(scope, args)
    } catch (error) {
      // Mimic a failed connection: writes are buffered, and the error is emitted after the caller has added listeners.
      Reflect.set(this, 'connecting', true)
      setImmediate(() => {
        this.destroy(error as Error)
        scope!.refused.abort(error)
      })
      return this
    }
    return connect.apply(this, args)
  }
}

/** The worker's client connects lazily, possibly from within a task's scope. */
function exemptNetwork(network: Network): void {
  const connect = network.connect.bind(network)
  network.connect = (address, signal) => {
    isExempt = true
    try {
      return connect(address, signal)
    } finally {
      isExempt = false
    }
  }
}
