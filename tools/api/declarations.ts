/** Finds the declarations that an entry point exports, and all that their types refer to. It reads `.d.ts` files. */
import { dirname, join } from 'node:path/posix'
import { parseSync } from 'oxc-parser'

/** The parts of a syntax tree that this tool reads. */
export interface Node {
  readonly type: string
  readonly start: number
  readonly end: number
  readonly [key: string]: unknown
}

export interface Declaration {
  readonly name: string
  readonly file: ParsedFile
  /** Several, if a function has overloads, or if a type and a value have the same name. */
  readonly statements: Node[]
}

export interface ParsedFile {
  readonly path: string
  readonly text: string
  readonly comments: readonly { readonly start: number; readonly end: number }[]
  readonly declared: Map<string, Declaration>
  /** Names from other files, both imported and exported again. */
  readonly linked: Map<string, { readonly from: string; readonly name: string }>
  readonly exported: string[]
  /** The files of `export * from`. */
  readonly stars: string[]
}

export interface Sources {
  read(path: string): string
  /** The file of a package name such as `@ottla/client`. undefined for packages of others. */
  fileOf(specifier: string): string | undefined
}

export class Declarations {
  readonly #sources: Sources
  readonly #files = new Map<string, ParsedFile>()

  constructor(sources: Sources) {
    this.#sources = sources
  }

  file(path: string): ParsedFile {
    const file = this.#files.get(path) ?? parse(path, this.#sources.read(path))
    this.#files.set(path, file)
    return file
  }

  /** Follows imports. Returns undefined for globals, type parameters, and names from packages of others. */
  find(file: ParsedFile, name: string): Declaration | undefined {
    const link = file.linked.get(name)
    if (link === undefined) return file.declared.get(name) ?? this.#findInStars(file, name)
    const other = this.#imported(file, link.from)
    return other && this.find(other, link.name)
  }

  /** The declarations that these refer to, directly or not, without themselves. */
  reachedFrom(roots: readonly Declaration[]): Declaration[] {
    const all = new Set(roots)
    for (const { file, statements } of all) {
      for (const { name, from } of statements.flatMap(references)) {
        const where = from === undefined ? file : this.#imported(file, from)
        const found = where && this.find(where, name)
        if (found !== undefined) all.add(found)
      }
    }
    return [...all].filter((one) => !roots.includes(one))
  }

  #findInStars(file: ParsedFile, name: string): Declaration | undefined {
    const others = file.stars.flatMap((from) => this.#imported(file, from) ?? [])
    return others.map((other) => this.find(other, name)).find((found) => found !== undefined)
  }

  #imported(file: ParsedFile, specifier: string): ParsedFile | undefined {
    const path = specifier.startsWith('.')
      ? join(dirname(file.path), specifier.replace(/\.[jt]s$/, '.d.ts'))
      : this.#sources.fileOf(specifier)
    return path === undefined ? undefined : this.file(path)
  }
}

export const child = (node: Node, key: string): Node | undefined => (node[key] ?? undefined) as Node | undefined
export const children = (node: Node | undefined, key: string): Node[] => (node?.[key] ?? []) as Node[]
const nameOf = (node: Node | undefined): string => (node?.['name'] ?? node?.['value']) as string

function parse(path: string, text: string): ParsedFile {
  const { program, comments } = parseSync(path, text)
  const file: ParsedFile = { path, text, comments, declared: new Map(), linked: new Map(), exported: [], stars: [] }
  for (const statement of program.body as unknown as Node[]) {
    const source = child(statement, 'source')
    if (statement.type === 'ExportAllDeclaration') file.stars.push(nameOf(source))
    for (const one of children(statement, 'specifiers')) {
      const isExport = one.type === 'ExportSpecifier'
      const here = nameOf(child(one, isExport ? 'exported' : 'local'))
      const there = nameOf(child(one, isExport ? 'local' : 'imported'))
      if (source !== undefined) file.linked.set(here, { from: nameOf(source), name: there })
      if (isExport) file.exported.push(here)
    }
    const inner = child(statement, 'declaration') ?? statement
    for (const { id } of [inner, ...children(inner, 'declarations')]) {
      if (id === undefined || id === null) continue
      const name = nameOf(id as Node)
      if (!file.declared.has(name)) file.declared.set(name, { name, file, statements: [] })
      file.declared.get(name)!.statements.push(statement)
      if (inner !== statement && !file.exported.includes(name)) file.exported.push(name)
    }
  }
  return file
}

/** The keys of a syntax tree whose values name another declaration. */
const REFERRING = ['typeName', 'exprName', 'superClass', 'expression', 'qualifier']

function references(node: Node): { name: string; from?: string }[] {
  const own = REFERRING.flatMap((key) => {
    let target = child(node, key)
    while (target?.type === 'TSQualifiedName') target = child(target, 'left')
    if (target?.type !== 'Identifier') return []
    return { name: nameOf(target), ...(key === 'qualifier' ? { from: nameOf(child(node, 'source')) } : {}) }
  })
  const below = Object.values(node).flat()
  return [...own, ...below.flatMap((one) => (typeof one === 'object' && one !== null ? references(one as Node) : []))]
}
