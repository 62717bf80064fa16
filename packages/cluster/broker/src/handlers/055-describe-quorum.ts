/** DescribeQuorum, versions 0-2. Only the active controller knows how far the others have copied the metadata log. */
import { DescribeQuorumRequestType } from '@ottla/protocol'
import { forwardingHandler } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const describeQuorumHandler: AnyHandler = forwardingHandler(DescribeQuorumRequestType, {
  changesMetadata: false,
})
