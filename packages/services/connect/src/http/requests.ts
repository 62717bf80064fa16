/** Request body schemas. */
import { anyObject, jsonObject, verbatim } from '@ottla/http'
import * as v from 'valibot'
import type { Props } from '../config/read.ts'
import { type Fields, settingsOf } from '../data/values.ts'
import type { TargetState } from '../worker/config-records.ts'

/** Validation searches for a similar name for each unknown setting. */
const MAX_SETTINGS = 5000

export const ConfigBody: v.GenericSchema<unknown, Props> = v.pipe(
  anyObject,
  v.maxEntries(MAX_SETTINGS, `must have at most ${MAX_SETTINGS} settings`),
  v.transform(settingsOf),
)

export const NewConnector: v.GenericSchema<
  unknown,
  { name: string; config: Props; initial_state?: TargetState | null | undefined }
> = jsonObject({
  // The validation of the config refuses an empty name, as in Apache Kafka.
  name: v.pipe(v.nullish(v.string(), ''), v.trim()),
  config: ConfigBody,
  initial_state: v.nullish(
    v.pipe(
      v.string(),
      v.toUpperCase(),
      v.picklist(['RUNNING', 'PAUSED', 'STOPPED']),
      v.transform((state) => (state === 'RUNNING' ? 'STARTED' : state)),
    ),
  ),
})

export const TaskConfigs: v.GenericSchema<unknown, Fields[]> = v.array(anyObject)

export interface ConnectorOffset {
  readonly partition: Fields
  /** null deletes the offset. */
  readonly offset: Fields | null
}

const NO_OFFSETS_MESSAGE = verbatim('Partitions / offsets need to be provided for an alter offsets request')

export const OffsetsBody: v.GenericSchema<unknown, { offsets: ConnectorOffset[] }> = jsonObject({
  offsets: v.pipe(
    v.nullish(v.array(jsonObject({ partition: anyObject, offset: v.nullish(anyObject, null) })), []),
    v.nonEmpty(NO_OFFSETS_MESSAGE),
  ),
})

const WRONG_PARTITION_MESSAGE = verbatim('The partition of a sink needs `kafka_topic` and `kafka_partition`')

export const SinkPartition: v.GenericSchema<unknown, { topic: string; partition: number }> = v.pipe(
  v.object(
    {
      kafka_topic: v.string(WRONG_PARTITION_MESSAGE),
      kafka_partition: v.pipe(
        v.union([v.number(), v.string()], WRONG_PARTITION_MESSAGE),
        v.transform(Number),
        v.integer(WRONG_PARTITION_MESSAGE),
      ),
    },
    WRONG_PARTITION_MESSAGE,
  ),
  v.transform(({ kafka_topic: topic, kafka_partition: partition }) => ({ topic, partition })),
)
