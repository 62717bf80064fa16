/**
 * A group can have the name `.` or `..`. Browsers remove such parts from a path, even if they are encoded. So these
 * names get a `~` in front. Names such as `~.` also get one more, so that each name has its own path.
 */

/** Encodes a group id as a path segment. */
export function encodeGroupSegment(id: string): string {
  return encodeURIComponent(/^~*\.\.?$/.test(id) ? `~${id}` : id)
}

/** The URL of a resource that may be a group. `start` is the prefix before its name. */
export function hrefOf(start: string, name: string): string {
  return start + (start === '/groups/' ? encodeGroupSegment(name) : encodeURIComponent(name))
}

/** `part` is already decoded. */
export function decodeGroupSegment(part: string): string {
  return /^~+\.\.?$/.test(part) ? part.slice(1) : part
}
