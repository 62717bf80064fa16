import { type CpuQuota } from '@ottla/base'
import type { RouteSpec } from '@ottla/http'
import { RegistryError } from '../errors.ts'
import type { Registry } from '../registry.ts'
import type { EnforcementPermission } from '../rules.ts'

/** A request, as the routes see it. */
export interface Call {
  readonly registry: Registry
  /** The path parameters. Subjects are qualified with their context. */
  readonly path: Readonly<Record<string, string>>
  readonly query: URLSearchParams
  readonly body: unknown
  /** How the user may change the subject's enforcement. */
  readonly enforcing: EnforcementPermission
  /** The user's quota. The synchronous part of `Route.run` is already charged to it. */
  readonly cpu: CpuQuota
}

export interface Route extends RouteSpec {
  /** True for writes, which only the primary may handle. */
  readonly changes?: boolean
  /** Permission on any of these subjects suffices. If absent, the user needs permission on all subjects. */
  readonly subjects?: (call: Call) => readonly string[]
  /**
   * True if this replica must catch up before it authorizes and serves the request. Readers skip a record whose schema
   * is missing, so replication lag must not cause a miss.
   */
  readonly needsCatchUp?: (call: Call) => boolean
  /** True if any authenticated user may call the route. */
  readonly isForAllUsers?: boolean
  /** True if `subjects` needs the body. Otherwise the body of a user without permissions is not read. */
  readonly hasSubjectInBody?: boolean
  /** True if the body is raw schema text, which `Call.body` then contains. */
  readonly isText?: boolean
  /** Returns the JSON of the response, `PlainText`, or undefined for an empty response. */
  readonly run: (call: Call) => unknown
}

/** A response of raw schema text. */
export class PlainText {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/** A `needsCatchUp` for a lookup that throws RegistryError if it finds nothing. */
export function catchUpOnMiss(lookUp: (call: Call) => unknown): (call: Call) => boolean {
  return (call) => {
    try {
      lookUp(call)
      return false
    } catch (error) {
      if (error instanceof RegistryError) return error.status === 404
      throw error
    }
  }
}

export function queryFlag({ query }: Call, name: string): boolean {
  return query.get(name)?.toLowerCase() === 'true'
}

/** Applies `offset` and `limit`. */
export function paginate<T>({ query }: Call, values: readonly T[]): readonly T[] {
  const offset = Number(query.get('offset') ?? 0)
  const limit = Number(query.get('limit') ?? -1)
  return values.slice(offset, limit < 0 ? undefined : offset + limit)
}

export function deletedFilter(call: Call): { deleted: boolean; deletedOnly: boolean } {
  return { deleted: queryFlag(call, 'deleted'), deletedOnly: queryFlag(call, 'deletedOnly') }
}
