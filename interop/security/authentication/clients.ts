// The clients of `authentication.test.ts`. Each program reads its attempts as one line of JSON. In each attempt, it
// writes "hello" to the topic and reads the first record. It prints one line for each attempt: `read VALUE`, or the
// error.
import { join } from 'node:path'
import { cacheDir, certificatesDir, classes, jars, npmModules, pythonModules } from '../../harness/cache.ts'
import { runCommand } from '../../harness/process.ts'
import { TOOL_JVM } from '../../harness/tools.ts'

export interface Login {
  readonly bootstrap: string
  /** A PEM file with the certificate and the key of the client. */
  readonly certificate?: string
  /** Missing: TLS without SASL. */
  readonly mechanism?: string
  readonly username?: string
  readonly password?: string
  readonly isDelegationToken?: boolean
  /** For OAUTHBEARER. Clients that can ask an identity provider themselves use `tokenUrl`. */
  readonly token?: string
  readonly tokenUrl?: string
}

export interface Attempt extends Login {
  readonly topic: string
}

export interface LoginClient {
  readonly name: string
  readonly hasDelegationTokens: boolean
  /** Returns the outcomes: `read VALUE`, `topic refused`, `login refused`, or the text of another error. */
  run(attempts: readonly Attempt[]): Promise<string[]>
}

/**
 * Each client has its own words for a failed authentication that the server has refused. A connection that just ends
 * does not count.
 */
const LOGIN_REFUSED =
  /SaslAuthenticationException|SslAuthenticationException|SASL.AUTHENTICATION.(FAILED|error)|KafkaJSSASLAuthenticationError|invalid_token|unexpected data in oauth response|bad.certificate|certificate.required/i

function outcomeOf(line: string): string {
  if (/TopicAuthorizationException|TOPIC_AUTHORIZATION_FAILED|Topic authorization failed/.test(line)) {
    return 'topic refused'
  }
  return LOGIN_REFUSED.test(line) ? 'login refused' : line
}

function client(name: string, hasDelegationTokens: boolean, command: string, ...args: string[]): LoginClient {
  const run = async (attempts: readonly Attempt[]): Promise<string[]> => {
    const stdin = `${JSON.stringify(attempts.map((one) => ({ ...one, ca: join(certificatesDir, 'ca.pem') })))}\n`
    const { code, stdout, stderr } = await runCommand(command, args, { stdin, timeoutMs: 300_000 })
    const lines = stdout.trim().split('\n')
    if (code !== 0 || lines.length !== attempts.length) throw new Error(`${name}: ${stdout}${stderr}`)
    return lines.map(outcomeOf)
  }
  return { name, hasDelegationTokens, run }
}

const here = (name: string): string => join(import.meta.dirname, name)
/** The client needs libraries for JSON to get a token. The server has them, and the same client. */
const JAVA_PATH = `${classes('server-4.4.0')}:${jars('server-4.4.0')}`

export const LOGIN_CLIENTS: readonly LoginClient[] = [
  client('Java', true, 'java', ...TOOL_JVM, '-cp', JAVA_PATH, 'Logins'),
  client('librdkafka', false, 'python3', here('librdkafka.py'), pythonModules),
  client('KafkaJS', false, process.execPath, here('kafkajs.mjs'), npmModules),
  client('franz-go', true, join(cacheDir, 'go', 'logins')),
]
