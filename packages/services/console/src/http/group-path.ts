/**
 * A group can have the name `.` or `..`. Browsers remove such parts from a path, even if they are encoded. So these
 * names get a `~` in front. Names such as `~.` also get one more, so that each name has its own path.
 */

/** The part of a path that names this group, in the pages and in the API. */
export function groupPart(id: string): string {
  return encodeURIComponent(/^~*\.\.?$/.test(id) ? `~${id}` : id)
}

/** The address of something that may be a group. `start` is the address up to its name. */
export function hrefOf(start: string, name: string): string {
  return start + (start === '/groups/' ? groupPart(name) : encodeURIComponent(name))
}

/** `part` is already decoded. */
export function groupOfPart(part: string): string {
  return /^~+\.\.?$/.test(part) ? part.slice(1) : part
}
