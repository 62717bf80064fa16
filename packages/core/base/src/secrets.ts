/** Apache Kafka shows this text in place of a password. */
export const HIDDEN = '[hidden]'

const SECRET_NAME =
  /password|passphrase|secret|credential|token|authorization|jaas|private|user\.info|api.?key|keystore\.key/i
/** The user info and host of a URL. HTTP URLs accept any number of slashes before them. */
const AUTHORITY = /(?<=:\/\/|https?:)(\/*)([^/]*)/gi
/** A password can have `;` and spaces, so only `&` or the end of the line ends it. */
const IN_QUERY =
  /([?&;][\w.-]{0,40}(?:password|pwd|secret|token|api.?key|authMechanismProperties)[\w.-]{0,40}=)[^&\n]+/gi

/** Guesses from its name whether a setting of a connector is a secret. */
export function isSecretName(name: string): boolean {
  return SECRET_NAME.test(name)
}

/**
 * Hides the passwords of all addresses in a text: `redis://:password@host`, or `jdbc:mysql://host/shop?password=...`
 */
export function hidePasswords(text: string): string {
  // The query comes first, because a password in it can have `@`.
  return text.replace(IN_QUERY, `$1${HIDDEN}`).replace(AUTHORITY, withoutLogin)
}

/** Hides the name of the user too, because it can be a token. The last `@` ends the login. */
function withoutLogin(all: string, slashes: string, authority: string): string {
  const end = authority.lastIndexOf('@')
  return end === -1 ? all : `${slashes}${HIDDEN}${authority.slice(end)}`
}
