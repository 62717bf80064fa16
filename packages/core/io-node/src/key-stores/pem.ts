/** Reads PEM texts from files and from values in server.properties. */

/**
 * The blocks of a PEM text whose label matches. A value in server.properties may have its line breaks in other places,
 * or none.
 */
export function pemBlocks(text: string, label: RegExp): string {
  const blocks = [...text.matchAll(/-----BEGIN ([A-Z0-9 ]+)-----([^-]*)-----END \1-----/g)]
  return blocks
    .filter(([, name]) => label.test(name!))
    .map(([, name, body]) => `-----BEGIN ${name}-----\n${linesOf(body!)}\n-----END ${name}-----\n`)
    .join('')
}

function linesOf(body: string): string {
  // An old encrypted key has headers, which must keep their lines.
  if (body.includes(':')) return body.trim()
  return body.replace(/\s+/g, '').replace(/(.{64})(?=.)/g, '$1\n')
}
