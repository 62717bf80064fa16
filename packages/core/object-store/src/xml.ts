/** Reads the flat XML of S3. It takes linear time, whatever the server sends. */

const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }

/** The raw contents of all elements with this name. */
export function* elementsOf(xml: string, name: string): Iterable<string> {
  for (let start = xml.indexOf(`<${name}>`); start >= 0;) {
    const end = xml.indexOf(`</${name}>`, start)
    if (end < 0) return
    yield xml.slice(start + name.length + 2, end)
    start = xml.indexOf(`<${name}>`, end)
  }
}

/** The text of the first element with this name. */
export function textOf(xml: string, name: string): string | undefined {
  const [raw] = elementsOf(xml, name)
  return raw?.replaceAll(
    /&(?:#(x[\da-f]{1,5}|\d{1,6})|(amp|lt|gt|quot|apos));/gi,
    (all, number?: string, entity?: string) =>
      number === undefined ? (ENTITIES[entity!] ?? all) : String.fromCodePoint(Number(`0${number}`)),
  )
}

export const escapeXml = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;')
