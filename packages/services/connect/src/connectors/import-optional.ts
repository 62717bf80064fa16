import { ConfigError } from '../errors.ts'

/** Imports an optional dependency of a connector, which the user may have to install. */
export async function importOptional(name: string, purpose: string): Promise<unknown> {
  try {
    // A literal specifier would make the build bundle the package.
    return await import(name)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw error
    throw new ConfigError(
      `${purpose} requires an additional package. Install it, and restart the connector: npm install ${name}`,
    )
  }
}
