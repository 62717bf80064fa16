/** AlterPartitionReassignments, versions 0-1. Forwarded to the controller. */
import { AlterPartitionReassignmentsRequestType } from '@ottla/protocol'
import { forwardingHandler } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const alterPartitionReassignmentsHandler: AnyHandler = forwardingHandler(
  AlterPartitionReassignmentsRequestType,
  {
    changesMetadata: true,
  },
)
