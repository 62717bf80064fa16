/** Makes retry and dead letter topics fit any record that its original topic has accepted. */
import { maxOf } from '@ottla/base/arrays'
import { ErrorCode, READ_LIMITS } from '@ottla/protocol'
import { Configs } from '../admin/configs.ts'
import { partial } from '../admin/partial.ts'
import { Topics } from '../admin/topics.ts'
import type { Engine } from '../engine/engine.ts'
import { isOutage, KafkaError, toError } from '../errors.ts'
import { type AddressedRecord, sizeOfRecord } from '../producer/record.ts'

const LIMIT_CONFIG = 'max.message.bytes'
/** Room for the failure headers, of which the abbreviated error takes up to 12 kB, and for trace context. */
const HEADER_ROOM_BYTES = 32 * 1024
/** How long the brokers may take to apply a new limit. */
const PROPAGATION_TIMEOUT_MS = 10_000

/**
 * Creates a retry or dead letter topic for the records of `sources`, unless it exists. Returns the error if it is
 * missing or hidden afterwards.
 */
export async function createParkingTopic(
  engine: Engine,
  name: string,
  sources: readonly string[],
): Promise<KafkaError | null> {
  const topics = new Topics(engine)
  const missing = (await partial(topics.describe(name))).failed.get(name)
  if (missing?.code !== 'UNKNOWN_TOPIC_OR_PARTITION') return missing ?? null
  // A source that this user may not inspect can hold anything that a consumer can read.
  const limits = await Promise.all(sources.map((source) => limitOf(engine, source).catch(() => READ_LIMITS.bytes)))
  const sizes = limits.length === 0 ? [] : [maxOf(limits) + HEADER_ROOM_BYTES, maxOf(limits)]
  let error: KafkaError | undefined
  for (const configs of [...sizes.map((bytes) => ({ [LIMIT_CONFIG]: String(bytes) })), {}]) {
    error = (await partial(topics.create({ name, configs }))).failed.get(name)
    // Managed services cap the limit.
    if (error?.code !== 'POLICY_VIOLATION' && error?.code !== 'INVALID_CONFIG') break
  }
  return error === undefined || error.code === 'TOPIC_ALREADY_EXISTS' ? null : error
}

/**
 * Calls `write` until the `parked` records fit their topics: as they are, then compressed, because the originals may
 * have fitted only that way, and then under a raised limit. If the limit cannot be raised, the error has the command.
 */
export async function writeParked<T>(
  engine: Engine,
  parked: readonly AddressedRecord[],
  write: (compression: 'none' | 'gzip') => Promise<T>,
): Promise<T> {
  try {
    return await write('none').catch((error: unknown) => (isTooLarge(error) ? write('gzip') : Promise.reject(error)))
  } catch (error) {
    if (!isTooLarge(error) || parked.length === 0) throw error
  }
  await makeRoomFor(engine, parked)
  const deadline = engine.deadline(PROPAGATION_TIMEOUT_MS)
  for (;;) {
    try {
      return await write('none')
    } catch (error) {
      if (!isTooLarge(error) || !(await deadline.backOff())) throw error
    }
  }
}

/** Raises the limits of the topics as far as these records need. */
export async function makeRoomFor(engine: Engine, parked: readonly AddressedRecord[]): Promise<void> {
  const largest = new Map<string, number>()
  for (const { topic, record } of parked) largest.set(topic, Math.max(largest.get(topic) ?? 0, sizeOfRecord(record)))
  for (const [topic, bytes] of largest) await raiseLimit(engine, topic, bytes + HEADER_ROOM_BYTES)
}

async function raiseLimit(engine: Engine, topic: string, bytes: number): Promise<void> {
  try {
    if ((await limitOf(engine, topic)) >= bytes) return
    await new Configs(engine).change({ type: 'topic', name: topic }, { set: { [LIMIT_CONFIG]: String(bytes) } })
  } catch (cause) {
    if (isOutage(cause)) throw cause
    const message =
      `a failed record is too large for topic "${topic}", and this client cannot raise its limit. ` +
      `Run \`ottla topic config ${topic} ${LIMIT_CONFIG}=${bytes}\`. Cause: ${toError(cause).message}`
    throw new KafkaError('MESSAGE_TOO_LARGE', message, { errorCode: ErrorCode.MESSAGE_TOO_LARGE, topic, cause })
  }
  engine.world.logger.log('warn', `raised \`${LIMIT_CONFIG}\` to fit a failed record`, { topic, bytes })
}

async function limitOf(engine: Engine, topic: string): Promise<number> {
  const [described] = await new Configs(engine).describe({ type: 'topic', name: topic }, { keys: [LIMIT_CONFIG] })
  const limit = Number(described?.entries.find(({ name }) => name === LIMIT_CONFIG)?.value ?? NaN)
  if (Number.isNaN(limit)) throw new KafkaError('INVALID_CONFIG', `the broker does not report \`${LIMIT_CONFIG}\``)
  // The config is an int32, and some operators set its maximum.
  return Math.min(limit, 2 ** 31 - 1 - HEADER_ROOM_BYTES)
}

function isTooLarge(error: unknown): boolean {
  return error instanceof KafkaError && error.code === 'MESSAGE_TOO_LARGE'
}
