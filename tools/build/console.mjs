// The browser application of the console. It lies beside the `ottla` command, which serves it.
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

const root = fileURLToPath(new URL('../..', import.meta.url))
const app = join(root, 'packages', 'services', 'console', 'app')

/** Writes the files into `outdir`. Resolves to esbuild's metafile. */
export async function bundleConsole(outdir) {
  const { metafile } = await build({
    entryPoints: ['main.tsx', 'theme.ts', 'styles/index.css'].map((name) => join(app, name)),
    outdir,
    // A browser keeps a file for ever, so each content needs its own name.
    entryNames: '[name]-[hash]',
    chunkNames: 'part-[hash]',
    bundle: true,
    splitting: true,
    minify: true,
    format: 'esm',
    platform: 'browser',
    target: ['chrome123', 'firefox125', 'safari17.5'],
    jsx: 'automatic',
    jsxImportSource: 'preact',
    metafile: true,
    absWorkingDir: root,
    logLevel: 'error',
  })
  let page = readFileSync(join(app, 'index.html'), 'utf8')
  for (const [path, { entryPoint, imports }] of Object.entries(metafile.outputs)) {
    if (entryPoint === undefined) continue
    const name = basename(entryPoint).replace(/\.tsx?$/, '.js')
    page = page.replace(`/assets/${name}"`, `/assets/${basename(path)}"`)
    if (name !== 'main.js') continue
    // Code that other pages share with the first one is in files of its own. The browser should get all of them at
    // once.
    const shared = imports.filter(({ kind }) => kind === 'import-statement')
    const links = shared.map((one) => `  <link rel="modulepreload" href="/assets/${basename(one.path)}" />\n  `)
    page = page.replace('</head>', `${links.join('')}</head>`)
  }
  writeFileSync(join(outdir, 'index.html'), page)
  copyFileSync(join(app, 'icon.svg'), join(outdir, 'icon.svg'))
  return metafile
}
