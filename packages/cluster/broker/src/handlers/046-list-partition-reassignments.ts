/** ListPartitionReassignments, version 0. The controller has the details. */
import { ListPartitionReassignmentsRequestType } from '@ottla/protocol'
import { forwarded } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const listPartitionReassignmentsHandler: AnyHandler = forwarded(ListPartitionReassignmentsRequestType, {
  changesMetadata: false,
})
