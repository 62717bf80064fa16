import { isBuiltin } from 'node:module'
import type { Plugin } from 'esbuild'

const NAMESPACE = 'builtin'

/**
 * Bundled CommonJS packages, such as the drivers of Connect, `require` Node's modules. An ES module has no `require`.
 * A banner that defines it would also be in the files of the client, which applications bundle again. Our own
 * CommonJS output avoids `require` for the same reason: an application may bundle it into an ES module.
 */
export const requiredBuiltins: Plugin = {
  name: NAMESPACE,
  setup(build) {
    const isCommonJs = build.initialOptions.format === 'cjs'
    build.onResolve({ filter: /^[a-z]/ }, ({ path, kind }) =>
      (isCommonJs || kind === 'require-call') && isBuiltin(path) ? { path, namespace: NAMESPACE } : null,
    )
    build.onLoad({ filter: /./, namespace: NAMESPACE }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule('${path}')`,
    }))
  },
}
