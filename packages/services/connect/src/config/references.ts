/** Adapts the config providers to Connect's `Props` and `ConfigError`. */
import type { Logger } from '@ottla/base'
import { redactResolvedValues, resolveOwnReferences, resolveUntrustedReferences } from '@ottla/io-node/config-providers'
import { ConfigError } from '../errors.ts'
import type { Props } from './read.ts'

/** Resolves a connector's references as far as the worker's providers allow. Rejects with a ConfigError. */
export async function resolveConnectorProps(worker: Props, props: Props): Promise<Props> {
  return await mergeResolved(
    props,
    resolveUntrustedReferences(propsToMap(props), propsToMap(worker), 'the settings of the worker'),
  )
}

/** Resolves the references of a file that declares its own providers. Rejects with a ConfigError. */
export async function resolveFileProps(props: Props): Promise<Props> {
  return await mergeResolved(props, resolveOwnReferences(propsToMap(props)))
}

/** Wraps a logger so that messages, string fields and errors show references instead of their resolved values. */
export function redactingLogger(logger: Logger, written: Props, resolved: Props): Logger {
  const redact = (text: string): string => redactResolvedValues(text, propsToMap(written), propsToMap(resolved))
  const redactField = (value: unknown): unknown =>
    typeof value === 'string' || value instanceof Error ? redact(String(value)) : value
  return {
    enabled: (level) => logger.enabled(level),
    child: (name) => redactingLogger(logger.child(name), written, resolved),
    log: (level, message, fields = {}) => {
      const redacted = Object.entries(fields).map(([name, value]) => [name, redactField(value)] as const)
      logger.log(level, redact(message), Object.fromEntries(redacted))
    },
  }
}

/** Skips null values, which an Apache Kafka worker can store. */
function propsToMap(props: Props): Map<string, string> {
  return new Map(Object.entries(props).filter(([, value]) => typeof value === 'string'))
}

async function mergeResolved(props: Props, resolving: Promise<Map<string, string>>): Promise<Props> {
  try {
    return { ...props, ...Object.fromEntries(await resolving) }
  } catch (error) {
    throw new ConfigError((error as Error).message)
  }
}
