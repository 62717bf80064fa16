/** Reads the project's text files once. */
import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export interface SourceFile {
  /** Relative to the root, with `/`. */
  readonly path: string
  readonly text: string
}

export interface Finding {
  readonly path: string
  /** The first line is 1. 0 means the whole file. */
  readonly line: number
  readonly message: string
}

const TEXT = /\.(ts|tsx|mts|mjs|cjs|js|json|md|txt|tsv|yml|yaml|py|java|sh|xml)$/

const BUILD_OUTPUT = /(^|\/)(node_modules|dist|coverage|\.ottla)$|^data$/

function walk(root: string, prefix = ''): string[] {
  return readdirSync(join(root, prefix), { withFileTypes: true }).flatMap((entry) => {
    const path = prefix + entry.name
    if (BUILD_OUTPUT.test(path)) return []
    return entry.isDirectory() ? walk(root, `${path}/`) : path
  })
}

function listFiles(root: string): string[] {
  // A source archive has no repository to ask.
  if (!existsSync(join(root, '.git'))) return walk(root)
  const args = ['ls-files', '--cached', '--others', '--exclude-standard', '-z']
  return execFileSync('git', args, { cwd: root, encoding: 'utf8', maxBuffer: 64 << 20 }).split('\0')
}

/** Returns the tracked files, and new files that git does not ignore. */
export function readFiles(root: string): SourceFile[] {
  const files: SourceFile[] = []
  for (const path of new Set(listFiles(root))) {
    if (path === '' || !TEXT.test(path) || path === 'package-lock.json') continue
    try {
      files.push({ path, text: readFileSync(join(root, path), 'utf8') })
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    }
  }
  return files
}

/** `packages/cluster/log/src/x.ts` -> `log`. null for files outside packages. */
export function packageOf(path: string): string | null {
  return /^packages\/[^/]+\/([^/]+)\//.exec(path)?.[1] ?? null
}

export function isTest(path: string): boolean {
  return /\.(test|fuzz|bench|test-support)\.ts$/.test(path)
}

export function lineOf(text: string, index: number): number {
  let line = 1
  for (let i = text.indexOf('\n'); i !== -1 && i < index; i = text.indexOf('\n', i + 1)) line++
  return line
}
