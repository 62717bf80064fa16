/** ListPartitionReassignments, version 0. Forwarded to the controller. */
import { ListPartitionReassignmentsRequestType } from '@ottla/protocol'
import { forwardingHandler } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const listPartitionReassignmentsHandler: AnyHandler = forwardingHandler(ListPartitionReassignmentsRequestType, {
  changesMetadata: false,
})
