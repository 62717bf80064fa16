/** Bundles the playground: its page, and the worker with the brokers. */
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { type BuildOptions, build, type Plugin } from 'esbuild'
import { root } from '../build/packages.ts'

const home = join(root, 'packages/app/playground')

/** Modules of Node, and packages that need them. */
const withoutNode: Plugin = {
  name: 'without-node',
  setup(bundler) {
    const filter = /^(node:|undici|@node-rs\/crc32|@platformatic\/wasm-utils)/
    bundler.onResolve({ filter }, ({ path }) => ({ path, namespace: 'shim' }))
    bundler.onLoad({ filter, namespace: 'shim' }, ({ path }) => ({
      // Without this binary, the checksums come from tables.
      contents:
        path === '@node-rs/crc32'
          ? "module.exports = {}; throw new Error('a browser has no binary')"
          : `module.exports = require('./src/shims/node.ts').nodeModule('${path}')`,
      resolveDir: home,
    }))
  },
}

export async function buildPlayground(outdir: string): Promise<void> {
  const shared: BuildOptions = {
    absWorkingDir: home,
    outdir,
    bundle: true,
    minify: true,
    target: 'es2023',
    logLevel: 'error',
  }
  await build({ ...shared, entryPoints: { page: 'page/main.tsx', style: 'page/style.css' }, format: 'esm' })
  await build({
    ...shared,
    entryPoints: { worker: 'src/main.ts' },
    inject: ['./src/shims/buffer.ts'],
    plugins: [withoutNode],
  })
  copyFileSync(join(home, 'page/index.html'), join(outdir, 'index.html'))
}
