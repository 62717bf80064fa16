/** An error with a code of the registry's HTTP interface. The first three digits are the HTTP status. */
export class RegistryError extends Error {
  override readonly name = 'RegistryError'
  readonly code: number

  constructor(code: number, message: string) {
    super(message)
    this.code = code
  }

  get status(): number {
    return Number(String(this.code).slice(0, 3))
  }
}

export const subjectNotFound = (subject: string): RegistryError =>
  new RegistryError(40401, `Subject '${subject}' not found.`)

export const versionNotFound = (version: number | string): RegistryError =>
  new RegistryError(40402, `Version ${version} not found.`)

export const schemaNotFound = (what = ''): RegistryError => new RegistryError(40403, `Schema ${what}not found`)

export const invalidSchema = (reason: string): RegistryError => new RegistryError(42201, `Invalid schema: ${reason}`)

export const notPermitted = (reason: string): RegistryError => new RegistryError(42205, reason)

export const tooManyKeys = (subject: string, advice: string): RegistryError =>
  new RegistryError(40972, `The key storage limit was reached for '${subject}'. ${advice}`)
