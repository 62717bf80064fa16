import { allowMigrations, hasRejectedRegistryLogin, type Plan } from '@ottla/connect'
import { CliError } from '@ottla/host/process'
import { RegistryClient } from '@ottla/schema'
import { resolveRegistryConnection } from '../connection/registry-address.ts'
import type { RegistryOption } from '../connection/registry-options.ts'
import { print } from '../output/print.ts'

export async function checkConverterLogins(plans: readonly Pick<Plan, 'config'>[]): Promise<void> {
  if (!(await hasRejectedRegistryLogin(plans))) return
  throw new CliError(
    'the connector needs its own valid login for the schema registry. Add key.converter.basic.auth.user.info=NAME:PASSWORD and value.converter.basic.auth.user.info=NAME:PASSWORD',
  )
}

export async function prepareCapturedSubjects(topics: readonly string[], options: RegistryOption): Promise<void> {
  const registry = new RegistryClient(await resolveRegistryConnection(options))
  for (const topic of topics) {
    try {
      const changed: string[] = []
      for (const subject of [`${topic}-key`, `${topic}-value`]) {
        if (await allowMigrations(registry, subject)) changed.push(subject)
      }
      if (changed.length > 0) print(`set the compatibility of ${changed.join(' and ')} to NONE, for migrations\n`)
    } catch (error) {
      process.stderr.write(
        `warning: cannot set the compatibility of the subjects of ${topic} to NONE, so changing a column's type may stop the connector: ${(error as Error).message}\n`,
      )
    }
  }
}
