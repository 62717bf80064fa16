/** DescribeQuorum, versions 0-2. Forwarded, because only the active controller tracks replication progress. */
import { DescribeQuorumRequestType } from '@ottla/protocol'
import { forwardingHandler } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const describeQuorumHandler: AnyHandler = forwardingHandler(DescribeQuorumRequestType, {
  changesMetadata: false,
})
