import { encodeGroupSegment } from '../../../src/http/group-path.ts'

/** The URL of the reset form, with these fields filled in. */
export function resetHref(group: string, fields: Readonly<Record<string, string | number | bigint>>): string {
  const query = new URLSearchParams(Object.entries(fields).map(([name, value]) => [name, String(value)]))
  return `/groups/${encodeGroupSegment(group)}/move?${query.toString()}`
}
