/** Control records in Kafka's JSON form, for the debug commands. */

import {
  ControlRecordType,
  interpret,
  type JsonObject,
  messageSchema,
  ProtocolError,
  readControlRecordType,
  readCoordinatorEpoch,
} from '@ottla/protocol'

export interface ControlRecordForm {
  /** The name in Kafka's enum. UNKNOWN for newer types. */
  readonly type: string
  readonly typeId: number
  /** null if the value does not match its type. */
  readonly json: JsonObject | null
}

/** Message types of the values. Abort and commit have their own format. */
const VALUE_MESSAGE_TYPES: ReadonlyMap<number, string> = new Map([
  [ControlRecordType.LEADER_CHANGE, 'LeaderChangeMessage'],
  [ControlRecordType.SNAPSHOT_HEADER, 'SnapshotHeaderRecord'],
  [ControlRecordType.SNAPSHOT_FOOTER, 'SnapshotFooterRecord'],
  [ControlRecordType.KRAFT_VERSION, 'KRaftVersionRecord'],
  [ControlRecordType.KRAFT_VOTERS, 'VotersRecord'],
])
const TYPE_NAMES: ReadonlyMap<number, string> = new Map(
  Object.entries(ControlRecordType).map(([name, id]) => [id, name]),
)

/** null if the key does not belong to a control record. */
export function controlRecordForm(key: Buffer | null, value: Buffer | null): ControlRecordForm | null {
  const known = readControlRecordType(key)
  if (known === null || key === null) return null
  const typeId = key.readInt16BE(2)
  return { type: TYPE_NAMES.get(typeId) ?? 'UNKNOWN', typeId, json: controlValueJson(typeId, value) }
}

function controlValueJson(typeId: number, value: Buffer | null): JsonObject | null {
  if (typeId === ControlRecordType.ABORT || typeId === ControlRecordType.COMMIT) {
    const epoch = readCoordinatorEpoch(value)
    return epoch === null ? null : new Map([['coordinatorEpoch', BigInt(epoch)]])
  }
  const name = VALUE_MESSAGE_TYPES.get(typeId)
  const schema = name === undefined ? null : messageSchema(name)
  if (schema === null || value === null || value.length < 2) return null
  try {
    // All these messages begin with their version.
    return interpret(schema, value, value.readInt16BE(0)).json
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error
    return null
  }
}
