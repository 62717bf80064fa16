import {
  ConsumerProtocolAssignmentType,
  ConsumerProtocolSubscriptionType,
  encodeMessage,
  type MessageType,
  Reader,
} from '@ottla/protocol'
import type { ISerializer, MemberAssignment, MemberMetadata } from './types/assigner.ts'

/**
 * Encodes and decodes the data of assigners about members and assignments. KafkaJS always uses the first version of
 * Kafka's messages, even with another version number. Later versions only add fields at the end, so this can also read
 * messages of other clients.
 */
export const AssignerProtocol: {
  MemberMetadata: ISerializer<MemberMetadata>
  MemberAssignment: ISerializer<MemberAssignment>
} = {
  MemberMetadata: {
    encode: ({ version, topics, userData = Buffer.alloc(0) }: WithOptionalUserData<MemberMetadata>) => {
      return encode(
        ConsumerProtocolSubscriptionType,
        version,
        ConsumerProtocolSubscriptionType.create({ topics, userData }),
      )
    },
    decode: (buffer) => {
      const { topics, userData } = ConsumerProtocolSubscriptionType.read(contentReader(buffer), 0)
      return { version: buffer.readInt16BE(), topics, userData: userData! }
    },
  },
  MemberAssignment: {
    encode: ({ version, assignment, userData = Buffer.alloc(0) }: WithOptionalUserData<MemberAssignment>) => {
      const assignedPartitions = Object.entries(assignment).map(([topic, partitions]) => ({ topic, partitions }))
      return encode(ConsumerProtocolAssignmentType, version, { assignedPartitions, userData })
    },
    // If a member gets no partitions, the assignment may be empty.
    decode: (buffer) => {
      if (buffer.length < VERSION_BYTES) return null
      const { assignedPartitions, userData } = ConsumerProtocolAssignmentType.read(contentReader(buffer), 0)
      const assignment = Object.fromEntries(assignedPartitions.map(({ topic, partitions }) => [topic, partitions]))
      return { version: buffer.readInt16BE(), assignment, userData: userData! }
    },
  },
}

/** JavaScript programs may omit `userData`. */
type WithOptionalUserData<T> = Omit<T, 'userData'> & { userData?: Buffer }

const VERSION_BYTES = 2

function encode<T>(type: MessageType<T>, version: number, message: T): Buffer {
  const number = Buffer.alloc(VERSION_BYTES)
  number.writeInt16BE(version)
  return Buffer.concat([number, encodeMessage(type, message, 0)])
}

function contentReader(buffer: Buffer): Reader {
  return new Reader(buffer.subarray(VERSION_BYTES))
}
