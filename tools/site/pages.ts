/** Turns a Markdown file of the repository into a page of the site. */
import { posix } from 'node:path'
import type { SourceFile } from '../tidy/files.ts'

export interface Page extends SourceFile {
  /** The images that the page shows, relative to the root of the repository. */
  readonly images: readonly string[]
}

/** A README is the index of its folder. The site has no source files, so a link to one becomes its text. */
export function sitePage({ path, text }: SourceFile, pages: ReadonlySet<string>): Page {
  const images: string[] = []
  const link = /(!?)\[([^\]]*)\]\(([^)#:\s]+)(#[^)]*)?\)/g
  const linked = text.replace(link, (whole, bang: string, label: string, to: string, anchor?: string) => {
    const target = posix.join(posix.dirname(path), to)
    if (bang === '!') {
      images.push(target)
      return whole
    }
    const page = [target, posix.join(target, 'README.md')].find((one) => pages.has(one))
    return page === undefined ? label : `[${label}](/${sitePath(page)}${anchor ?? ''})`
  })
  return { path: sitePath(path), text: linked, images }
}

function sitePath(path: string): string {
  // The landing page takes the place of the project's README.
  if (path === 'README.md') return 'overview.md'
  return path.replace(/README\.md$/, 'index.md')
}

interface SidebarSection {
  readonly text: string
  readonly collapsed: boolean
  readonly items: (SidebarSection | { readonly text: string; readonly link: string })[]
}

/** Builds VitePress's sidebar from the headings and link lists of a page that `sitePage` has converted. */
export function sidebarOf(index: string): SidebarSection[] {
  const sections: SidebarSection[] = []
  let current: SidebarSection | undefined
  for (const line of index.split('\n')) {
    const [, level, heading] = /^(###?) (.*)/.exec(line) ?? []
    const [, text, link] = /^- \[(.*)\]\((.*?)(?:index)?\.md\)/.exec(line) ?? []
    if (heading !== undefined) {
      current = { text: heading, collapsed: level === '###', items: [] }
      if (level === '##') sections.push(current)
      else sections.at(-1)!.items.push(current)
    } else if (link !== undefined) {
      current!.items.push({ text: text!, link })
    }
  }
  return sections
}
