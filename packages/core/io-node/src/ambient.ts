/** Process-wide state that a client needs for its credentials. */

/** Binds a function to the caller's async context, so that it never runs in the context of a later caller. */
export function bindToCurrentContext<T>(work: () => T): () => T {
  return process.getBuiltinModule('node:async_hooks').AsyncResource.bind(work)
}

export function awsRegionFromEnvironment(): string | undefined {
  return process.env['AWS_REGION'] || process.env['AWS_DEFAULT_REGION'] || undefined
}
