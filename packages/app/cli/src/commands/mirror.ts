/** `ottla mirror`: offset-preserving replication from another cluster. */
import type { Command } from 'commander'
import { addReverse } from '../mirror/reverse.ts'
import { addSettings } from '../mirror/settings.ts'
import { addStatus } from '../mirror/status.ts'
import { addSwitch } from '../mirror/switch.ts'
import { addVerify } from '../mirror/verify.ts'

export function mirror(command: Command): void {
  command.description('copies of the topics of another cluster, with the same offsets').addHelpText(
    'after',
    `
The cluster of -b is the target, and must be Ottla. The source is any Kafka from version 2.1 on.

Examples:
  ottla mirror create move --from old-kafka:9092 --topics '.*' --groups '.*' -b ottla-1:9092
  ottla mirror status move -b ottla-1:9092
  ottla mirror promote move -b ottla-1:9092`,
  )
  addSettings(command)
  addStatus(command)
  addVerify(command)
  addSwitch(command)
  addReverse(command)
}
