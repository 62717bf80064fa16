/**
 * Loads an installed package without the application's bundler following the reference, which would fail on native
 * binaries and on packages that are not installed. Throws like `require`.
 */
export function requireOptional(name: string): unknown {
  // webpack and Turbopack analyze every recognizable call of `createRequire`.
  const create = Reflect.get(process.getBuiltinModule('node:module'), 'createRequire')
  // `import.meta` is empty in a CommonJS bundle.
  return create(import.meta.url ?? __filename)(name)
}
