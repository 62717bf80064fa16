/** `ottla mirror`: offset-preserving replication from another cluster. */
import type { Command } from 'commander'
import { addReverseCommand } from '../mirror/reverse.ts'
import { addSettingsCommands } from '../mirror/settings.ts'
import { addStatusCommand } from '../mirror/status.ts'
import { addSwitchCommands } from '../mirror/switch.ts'
import { addVerifyCommand } from '../mirror/verify.ts'

export function mirror(command: Command): void {
  command.description('replicates topics from another cluster, preserving offsets').addHelpText(
    'after',
    `
-b selects the target, which must be an Ottla cluster. The source can be any Kafka cluster, version 2.1 or later.

Examples:
  ottla mirror create move --from old-kafka:9092 --topics '.*' -b ottla-1:9092
  ottla mirror status move -b ottla-1:9092
  ottla mirror promote move -b ottla-1:9092`,
  )
  addSettingsCommands(command)
  addStatusCommand(command)
  addVerifyCommand(command)
  addSwitchCommands(command)
  addReverseCommand(command)
}
