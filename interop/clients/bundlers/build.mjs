// node build.mjs BUNDLER FOLDER: bundles main.mjs for Node, and prints warnings and errors.
import { promisify } from 'node:util'

const [bundler, folder] = process.argv.slice(2)

if (bundler === 'webpack') {
  const { default: webpack } = await import('webpack')
  const options = { mode: 'production', target: 'node', entry: './main.mjs', output: { path: folder } }
  const stats = await promisify(webpack)(options)
  if (stats.hasErrors() || stats.hasWarnings()) console.log(stats.toString('errors-warnings'))
} else {
  const { build } = await import('vite')
  const ssr = bundler === 'vite-standalone' ? { noExternal: true } : {}
  await build({ logLevel: 'warn', ssr, build: { ssr: 'main.mjs', outDir: folder, emptyOutDir: true } })
}
