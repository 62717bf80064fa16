/** Parses JSON and keeps numbers as text, because doubles would lose digits. */

export type Json =
  | { readonly kind: 'object' | 'array'; readonly entries: (readonly [name: string, value: Json])[] }
  /** `text` is the decoded text, or the characters of a number or word. */
  | { readonly kind: 'text' | 'number' | 'word'; readonly text: string }

const TOKEN_PATTERN = /"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*|true|false|null|[{}[\],:]/g

/** null if the text is not JSON. */
export function parseJson(text: string): Json | null {
  try {
    JSON.parse(text)
  } catch {
    return null
  }
  // From here on, the text is valid JSON.
  const open: { readonly value: Json & { readonly kind: 'object' | 'array' }; name: string | null }[] = []
  let whole: Json | null = null
  const add = (value: Json): void => {
    const parent = open.at(-1)
    if (parent === undefined) {
      whole = value
    } else {
      parent.value.entries.push([parent.name ?? String(parent.value.entries.length), value])
      parent.name = null
    }
  }
  for (const [token] of text.matchAll(TOKEN_PATTERN)) {
    const parent = open.at(-1)
    if (token === '{' || token === '[') {
      const value = { kind: token === '{' ? ('object' as const) : ('array' as const), entries: [] }
      add(value)
      open.push({ value, name: null })
    } else if (token === '}' || token === ']') {
      open.pop()
    } else if (token.startsWith('"')) {
      const decoded = JSON.parse(token) as string
      if (parent?.value.kind === 'object' && parent.name === null) parent.name = decoded
      else add({ kind: 'text', text: decoded })
    } else if (token !== ',' && token !== ':') {
      add({ kind: /^[tfn]/.test(token) ? 'word' : 'number', text: token })
    }
  }
  return whole
}

/** Previews an object compactly, as `id:7 status:"failed"`. Other text is unchanged. */
export function compactPreview(text: string): string {
  if (!/^\s*\{/.test(text)) return text
  return text
    .replace(/^\s*\{\s*/, '')
    .replace(/\s*\}\s*$/, '')
    .replace(
      /"((?:[^"\\]|\\.)*)"(\s*:\s*)?|\s*,\s*|\s+/g,
      (all, inside: string | undefined, colon: string | undefined) => {
        if (inside === undefined) return ' '
        if (colon === undefined) return all
        return /^[\w-]+$/.test(inside) ? `${inside}:` : `"${inside}":`
      },
    )
}
