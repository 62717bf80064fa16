import { ConfigError } from '../errors.ts'

/** Loads a package that only one connector needs. It is not a part of Ottla, so the user may have to install it. */
export async function installed(name: string, purpose: string): Promise<unknown> {
  try {
    // If the name were written here, the build would put the package into the bundle.
    return await import(name)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw error
    throw new ConfigError(
      `${purpose} needs one more package. Install it, and restart the connector: npm install ${name}`,
    )
  }
}
