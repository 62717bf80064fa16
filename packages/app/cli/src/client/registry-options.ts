/** The option that names a schema registry, and its client. */
import { defaultRegistry } from '@ottla/host/addresses'
import { RegistryClient } from '@ottla/schema'
import type { Command } from 'commander'

export interface RegistryOption {
  readonly registry?: string
}

export function withRegistry(command: Command): Command {
  return command.option(
    '-r, --registry <url>',
    'URL of the schema registry (default: $OTTLA_REGISTRY, then http://127.0.0.1:8081)',
  )
}

export function registryOf({ registry }: RegistryOption): RegistryClient {
  return new RegistryClient(registry ?? defaultRegistry())
}
