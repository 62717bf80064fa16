/** Finds the third-party code that a published package contains or installs, and writes its license notices. */
import { globSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Metafile } from 'esbuild'
import { type Manifest, root } from './packages.ts'

export interface Library {
  readonly ecosystem: 'npm' | 'cargo'
  readonly name: string
  readonly version: string
  /** An SPDX expression. Unknown for embedded libraries. */
  readonly license?: string | undefined
}

export interface BundledLibrary extends Library {
  readonly folder: string
  /** Libraries that this library's own build has inlined, and that therefore appear in no lock file. */
  readonly embedded: readonly Library[]
}

interface LockedPackage {
  readonly version: string
  readonly license?: string
  readonly dependencies?: Readonly<Record<string, string>>
  readonly optionalDependencies?: Readonly<Record<string, string>>
}

/** A nested node_modules can hold a different version, under a different license, than the one at the root. */
const PACKAGE_FOLDER = /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/
/** Rolldown and esbuild precede each inlined file with its path, which under pnpm includes the version. */
const INLINED_PACKAGE = /^\/\/.*node_modules\/\.pnpm\/(@?[^@/]+)@([^_/]+)/gm
/** Rust keeps the source paths of crates for its panic messages. */
const CRATE_PATH = /\/([\w-]+)-(\d+\.\d+\.\d+)\/src\//g
/** Apache-licensed packages in which one file declares another license in its first comment. */
const FILES_WITH_NOTICE: Readonly<Record<string, string>> = { '@bufbuild/protobuf': 'dist/esm/wire/varint.js' }
const OMITTED_TEXT = 'This build omits the license text. To include it, run: npm run build -- --embedded-licenses'

/** The packages whose files esbuild has read for these bundles. */
export function bundledLibraries(bundles: readonly Metafile[]): BundledLibrary[] {
  const inputs = new Set(bundles.flatMap((bundle) => Object.keys(bundle.inputs)))
  const thirdParty = [...inputs].filter((input) => PACKAGE_FOLDER.test(input)).sort()
  const byFolder = Map.groupBy(thirdParty, (input) => join(root, PACKAGE_FOLDER.exec(input)![0]))
  return Array.from(byFolder, ([folder, files]) => {
    const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest
    return { ecosystem: 'npm', name, version, license, folder, embedded: embeddedLibraries(folder, files) }
  })
}

function embeddedLibraries(folder: string, inputs: readonly string[]): Library[] {
  const libraries = new Map<string, Library>()
  const scan = (file: string, pattern: RegExp, ecosystem: Library['ecosystem']): void => {
    for (const [, name, version] of readFileSync(file, 'latin1').matchAll(pattern)) {
      libraries.set(`${name}@${version}`, { ecosystem, name: name!.replace('+', '/'), version: version! })
    }
  }
  for (const input of inputs) scan(join(root, input), INLINED_PACKAGE, 'npm')
  for (const file of globSync('**/*.wasm', { cwd: folder })) scan(join(folder, file), CRATE_PATH, 'cargo')
  return [...libraries.values()]
}

/** The named packages and their transitive dependencies for all platforms, at the versions in the lock file. */
export function installedLibraries(names: readonly string[]): Library[] {
  const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as {
    readonly packages: Readonly<Record<string, LockedPackage>>
  }
  const libraries = new Map<string, Library>()
  const visit = (name: string, parents: readonly string[]): void => {
    const nesting = [...parents, name]
    const path = nesting.map((part) => `node_modules/${part}`).join('/')
    const locked = packages[path]
    if (locked === undefined) {
      if (parents.length === 0) throw new Error(`${name} is missing from package-lock.json`)
      visit(name, parents.slice(0, -1))
    } else if (!libraries.has(path)) {
      libraries.set(path, { ecosystem: 'npm', name, version: locked.version, license: locked.license })
      for (const child of Object.keys({ ...locked.dependencies, ...locked.optionalDependencies })) visit(child, nesting)
    }
  }
  for (const name of names) visit(name, [])
  return [...libraries.values()]
}

/**
 * The content of THIRD-PARTY.txt. Embedded libraries are not installed, so their texts are included only if `download`
 * supplies their folders. Throws if a library ships no license text.
 */
export function noticesOf(libraries: readonly BundledLibrary[], download?: (library: Library) => string): string {
  const notices: string[] = []
  for (const library of libraries) {
    notices.push(`${library.name} ${library.version}\n\n${licenseText(library, library.folder)}\n`)
    for (const inner of library.embedded) {
      const text = download === undefined ? OMITTED_TEXT : licenseText(inner, download(inner))
      notices.push(`${inner.name} ${inner.version} (${inner.ecosystem}), embedded in ${library.name}\n\n${text}\n`)
    }
  }
  return notices.join('\n---\n\n')
}

const LICENSE_IN_README: ReadonlySet<string> = new Set(['murmurhash'])

function licenseText({ name, license }: Library, folder: string): string {
  const read = (file: string): string => readFileSync(join(folder, file), 'utf8').trim()
  const files = readdirSync(folder).sort()
  const texts = files.filter((file) => /^(licen[cs]e|copying)([.-][\w.]+)?$/i.test(file)).map(read)
  if (LICENSE_IN_README.has(name)) texts.push(/^#+ License.*/ms.exec(read('README.md'))![0])
  const fileWithNotice = FILES_WITH_NOTICE[name]
  if (texts.length === 0) {
    if (license !== 'Apache-2.0' && fileWithNotice === undefined) {
      throw new Error(`${name} is bundled but has no license file`)
    }
    texts.push('Apache License 2.0: see LICENSE')
  }
  if (fileWithNotice !== undefined) texts.push(firstComment(read(fileWithNotice)))
  // Section 4(d) of the Apache License requires redistributors to reproduce these files.
  texts.push(...files.filter((file) => /^notice(\.\w+)?$/i.test(file)).map(read))
  return texts.join('\n\n')
}

function firstComment(source: string): string {
  return /^(?:\/\/.*\n)*/
    .exec(source)![0]
    .replaceAll(/^\/\/ ?/gm, '')
    .trim()
}
