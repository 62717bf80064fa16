// The bundle of the `ottla` command. `npm run build` publishes it; `npm start` and `npx ottla` run it in a clone.
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** Older than Node's own syntax, because the bundlers and test runners of applications must parse the libraries. */
export const TARGET = 'es2024'

/**
 * Packages with native code are not bundled, because they look for their binary next to their own files. `pg` looks for
 * packages that users may have installed.
 */
export const NOT_BUNDLED = ['@node-rs/crc32', 'fs-native-extensions', 'lmdb', 'pg']

/** `debug`, which `mqtt-packet` uses, looks for colors. Users should not have to install a package for that. */
export const LEFT_OUT = { 'supports-color': join(import.meta.dirname, 'nothing.cjs') }

/**
 * Writes `command.js` and the files that it loads into `outdir`. Each subcommand has its own file, so a start reads
 * only the code that it needs. Resolves to esbuild's metafile.
 */
export async function bundleCommand(outdir) {
  const { metafile } = await build({
    entryPoints: [
      { in: join(root, 'packages', 'app', 'cli', 'src', 'main.ts'), out: 'command' },
      // The child processes for the console, the registry and Connect.
      { in: join(root, 'packages', 'app', 'host', 'src', 'children', 'main.ts'), out: 'service' },
      // The worker of the console's searches. It needs a file with this name.
      { in: join(root, 'packages', 'services', 'console', 'src', 'search', 'worker.ts'), out: 'console-search' },
      // The threads of a broker for compressed batches.
      { in: join(root, 'packages', 'cluster', 'server', 'src', 'threads', 'summary-thread.ts'), out: 'summary-thread' },
      // Its child process for data contracts. `startKafka` uses it too.
      {
        in: join(root, 'packages', 'services', 'registry', 'src', 'contract-checks', 'checker.ts'),
        out: 'contract-checker',
      },
    ],
    outdir,
    bundle: true,
    splitting: true,
    chunkNames: 'command-[hash]',
    format: 'esm',
    platform: 'node',
    target: TARGET,
    alias: LEFT_OUT,
    external: NOT_BUNDLED.flatMap((name) => [name, `${name}/*`]),
    // CommonJS modules in the bundle use `require` to load Node's modules. The import has another name here, because
    // some of our modules also import `createRequire`.
    banner: {
      js: `import { createRequire as requireOfBundle } from 'node:module'\nconst require = requireOfBundle(import.meta.url)`,
    },
    metafile: true,
    absWorkingDir: root,
    logLevel: 'error',
  })
  return metafile
}
