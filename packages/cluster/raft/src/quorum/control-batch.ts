import {
  BatchBuilder,
  ControlRecordType,
  createKRaftVersionRecord,
  createLeaderChangeMessage,
  createLeaderChangeMessageVoter,
  encodeMessage,
  KRaftVersionRecordType,
  LeaderChangeMessageType,
  VotersRecordType,
} from '@ottla/protocol'
import type { BatchPosition } from '../control-batches.ts'
import type { ControlRecord } from './interface.ts'
import { votersRecordOf } from './voter-set.ts'

export function controlBatch(batchPosition: BatchPosition, records: readonly ControlRecord[]): Buffer {
  const { baseOffset, leaderEpoch, timestampMs } = batchPosition
  const builder = new BatchBuilder({ baseOffset, leaderEpoch, control: true })
  for (const record of records) {
    const [type, value] = encode(record)
    builder.appendControl(timestampMs, type, value)
  }
  return builder.build()
}

/** All records have version 0, like in Kafka. */
function encode(record: ControlRecord): [ControlRecordType, Buffer] {
  switch (record.type) {
    case 'leaderChange': {
      const voter = (voterId: number) => createLeaderChangeMessageVoter({ voterId })
      const message = createLeaderChangeMessage({
        leaderId: record.leaderId,
        voters: record.voters.map(voter),
        grantingVoters: record.grantingVoters.map(voter),
      })
      return [ControlRecordType.LEADER_CHANGE, encodeMessage(LeaderChangeMessageType, message, 0)]
    }
    case 'kraftVersion': {
      const message = createKRaftVersionRecord({ kRaftVersion: record.version })
      return [ControlRecordType.KRAFT_VERSION, encodeMessage(KRaftVersionRecordType, message, 0)]
    }
    case 'voters':
      return [ControlRecordType.KRAFT_VOTERS, encodeMessage(VotersRecordType, votersRecordOf(record.voters), 0)]
  }
}
