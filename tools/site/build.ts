/**
 * `npm run docs`: builds the documentation site into `dist/site`. It has the Markdown pages of the repository, an API
 * reference from the docstrings, and a search. With `--serve`, it then serves the site on 127.0.0.1.
 */
import { spawnSync } from 'node:child_process'
import { copyFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { copyDeclarations, emitDeclarations } from '../build/declarations.ts'
import { readPackages, root } from '../build/packages.ts'
import { installDependencies } from '../npm.mjs'
import { readFiles } from '../tidy/files.ts'
import { sidebarOf, sitePage } from './pages.ts'
import { buildPlayground } from './playground.ts'

const here = import.meta.dirname
/** Below this folder, so that the pages find the site's packages. */
const work = join(here, 'dist')
const pages = join(work, 'pages')

function run(command: string, ...args: string[]): void {
  const done = spawnSync(command, args, { cwd: here, stdio: 'inherit' })
  if (done.status !== 0) throw new Error(`${command} ${args.join(' ')} has failed; see its messages above`)
}

function target(path: string): string {
  mkdirSync(dirname(join(pages, path)), { recursive: true })
  return join(pages, path)
}

function copyPages(): void {
  const all = readFiles(root).filter(({ path }) => path.endsWith('.md') && !/^\.github\/|\/testdata\//.test(path))
  const paths = new Set(all.map(({ path }) => path))
  for (const file of all) {
    const { path, text, images } = sitePage(file, paths)
    writeFileSync(target(path), text)
    if (file.path === 'docs/README.md') writeFileSync(join(work, 'sidebar.json'), JSON.stringify(sidebarOf(text)))
    for (const image of images) copyFileSync(join(root, image), target(image))
  }
  copyFileSync(join(here, 'home.txt'), target('index.md'))
  copyFileSync(join(root, 'packages/services/console/app/icon.svg'), target('public/icon.svg'))
}

/** TypeDoc reads the same declarations that the package publishes, so the reference has nothing internal. */
function writeReference(): void {
  const packages = readPackages()
  emitDeclarations(join(work, 'emitted'))
  const ottla = packages.find(({ folder }) => folder === 'app/ottla')!
  copyDeclarations(join(work, 'emitted'), join(work, 'ottla'), ottla, packages)
  run(process.execPath, 'node_modules/typedoc/bin/typedoc')
}

installDependencies(here)
rmSync(work, { recursive: true, force: true })
copyPages()
await buildPlayground(join(pages, 'public', 'playground'))
console.log('Writing the API reference ...')
writeReference()
const vitepress = 'node_modules/vitepress/bin/vitepress.js'
run(process.execPath, vitepress, 'build')
rmSync(work, { recursive: true })
console.log('The site is in dist/site. `npm run docs -- --serve` shows it.')
if (process.argv.includes('--serve')) {
  const out = join(root, 'dist', 'site')
  run(process.execPath, 'node_modules/vite/bin/vite.js', 'preview', '--host', '127.0.0.1', '--outDir', out)
}
