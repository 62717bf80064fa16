/** Apache Kafka shows this text in place of a password. */
export const HIDDEN = '[hidden]'

const SECRET_NAME = /password|secret|credential|token|authorization|jaas|private|user\.info|api.?key/i
const IN_LOGIN = /(:\/\/[^\s:/@]*:)[^\s/]+@/g
const IN_QUERY = /([?&;][\w.-]{0,40}(?:password|pwd|secret|token|api.?key)[\w.-]{0,40}=)[^&;\s]+/gi

/** Guesses from its name whether a setting of a connector is a secret. */
export function isSecretName(name: string): boolean {
  return SECRET_NAME.test(name)
}

/** Hides the passwords of all addresses in a text: `redis://:password@host`, or `jdbc:mysql://host/shop?password=...` */
export function hidePasswords(text: string): string {
  return text.replace(IN_LOGIN, `$1${HIDDEN}@`).replace(IN_QUERY, `$1${HIDDEN}`)
}
