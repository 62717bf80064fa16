export type TimeKind = 'timestamp' | 'date' | 'time'

/** Makes the value for a time. `nanos` counts from 1970 in UTC, and for the kind `time` from midnight. */
export type MakeTime = (kind: TimeKind, nanos: bigint) => unknown
