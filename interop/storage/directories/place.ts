// A data directory that several servers use one after the other.
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { freePort } from '../../../tools/free-port.mjs'
import { Estate } from '../../harness/drivers/estate.ts'
import { formatKafka, type KafkaVersion, startKafka } from '../../harness/targets/kafka.ts'
import { formatOttla, runOttla, startOttla } from '../../harness/targets/ottla.ts'
import { combinedProperties } from '../../harness/targets/properties.ts'
import type { Target } from '../../harness/targets/target.ts'

/** A server that can be started on a directory. */
export type ServerName = 'ottla' | `kafka-${KafkaVersion}`

export interface Place {
  readonly dir: string
  readonly logs: string
  readonly properties: string
  readonly bootstrap: string
  /** The output of the tool that formatted it. */
  readonly formatted: string
}

export interface PlaceOptions {
  /** Additional properties for server.properties. */
  readonly more?: Readonly<Record<string, string>>
  /** True if the voters are in server.properties, as before Kafka 3.9. */
  readonly staticVoters?: boolean
  /** More arguments for `kafka-storage format`. */
  readonly format?: readonly string[]
}

const CLUSTER_ID = 'AAAAAAAAAAAAAAAAAAAABA'

/** A new directory, formatted by one of the servers. */
export async function madePlace(server: ServerName, options: PlaceOptions = {}): Promise<Place> {
  const dir = mkdtempSync(join(tmpdir(), 'interop-place-'))
  const logs = join(dir, 'kafka')
  mkdirSync(logs)
  const [port, controllerPort] = [await freePort(), await freePort()]
  const properties = join(dir, 'server.properties')
  let text = combinedProperties(port, controllerPort, logs)
  for (const [key, value] of Object.entries(options.more ?? {})) text += `${key}=${value}\n`
  if (options.staticVoters === true) {
    text = text.replace(/^controller\.quorum\.bootstrap\.servers=/m, 'controller.quorum.voters=1@')
  }
  writeFileSync(properties, text)
  let formatted = ''
  if (server === 'ottla') await formatOttla(properties, CLUSTER_ID)
  else formatted = await formatKafka(versionOf(server), properties, CLUSTER_ID, options)
  return { dir, logs, properties, bootstrap: `127.0.0.1:${port}`, formatted }
}

function versionOf(server: ServerName): KafkaVersion {
  return server === 'kafka-4.4.0' ? '4.4.0' : '4.3.1'
}

/**
 * Starts a server, runs `work`, and ends the server with a clean stop or with `kill -9`. Afterwards, either server can
 * start on the directory.
 */
export async function turn<T>(
  server: ServerName,
  { dir, properties, bootstrap }: Place,
  end: 'stop' | 'kill',
  work: (estate: Estate) => Promise<T>,
): Promise<T> {
  const target: Target =
    server === 'ottla'
      ? await startOttla(dir, properties, bootstrap)
      : await startKafka(versionOf(server), dir, properties, bootstrap)
  const estate = new Estate(bootstrap)
  let over = false
  try {
    const result = await work(estate)
    // End the server before the client, so that for example a transaction stays open.
    await (end === 'kill' ? target.kill() : target.stop())
    over = true
    if (server === 'ottla' && end === 'kill') await runOttla(['storage', 'recover', '-c', properties])
    return result
  } finally {
    await estate.kill()
    if (!over) await target.kill()
  }
}

export function removed({ dir }: Place): void {
  rmSync(dir, { recursive: true, force: true })
}

/** Like `deepEqual`, but names the first differences by their paths. */
export function same(want: unknown, got: unknown, what: string): void {
  const found: string[] = []
  const walk = (a: unknown, b: unknown, path: string): void => {
    if (found.length >= 8 || isDeepStrictEqual(a, b)) return
    if (typeof a !== 'object' || a === null || typeof b !== 'object' || b === null) {
      found.push(`${path}: ${JSON.stringify(b)} instead of ${JSON.stringify(a)}`)
      return
    }
    const [left, right] = [a as Record<string, unknown>, b as Record<string, unknown>]
    for (const key of new Set([...Object.keys(left), ...Object.keys(right)])) {
      walk(left[key], right[key], `${path}/${key}`)
    }
  }
  walk(want, got, '')
  assert.equal(found.length, 0, `${what}:\n    ${found.join('\n    ')}`)
}
