/**
 * Dead letter headers record the failure reason and the original topic, under names that vary by framework. The console
 * UI imports this file, so it must load in a browser.
 */
import { isRedriveHelper } from '@ottla/base/system-topics'

/** The headers of Ottla's client. Kafka's own dead letter queues have the same ones, except the last two (KIP-1191). */
export const HEADER = {
  topic: '__dlq.errors.topic',
  partition: '__dlq.errors.partition',
  offset: '__dlq.errors.offset',
  group: '__dlq.errors.group',
  count: '__dlq.errors.delivery.count',
  message: '__dlq.errors.message',
  timestamp: '__dlq.errors.timestamp',
  redrivenFrom: '__dlq.errors.redriven.from',
} as const

/** The headers of Kafka Streams (KIP-1034). Only Ottla writes the last two. */
export const STREAMS_HEADER = {
  exception: '__streams.errors.exception',
  message: '__streams.errors.message',
  stacktrace: '__streams.errors.stacktrace',
  topic: '__streams.errors.topic',
  partition: '__streams.errors.partition',
  offset: '__streams.errors.offset',
  /** What the failed step received, if a redrive must resume there. */
  stepInput: '__streams.errors.step.input',
  /** Why the record cannot be redriven to its application. */
  problem: '__streams.errors.redrive.problem',
} as const

interface Header {
  readonly key: string
  /** Bytes on the server, a string in the console UI. */
  readonly value: Uint8Array | string | null
}

const HEADER_CONVENTIONS = [
  // Kafka itself (KIP-1191) and Ottla's client.
  { prefix: '__dlq.errors.', topic: '__dlq.errors.topic', reasons: ['__dlq.errors.message'] },
  {
    prefix: '__streams.errors.',
    topic: STREAMS_HEADER.topic,
    reasons: [STREAMS_HEADER.message, STREAMS_HEADER.exception],
  },
  {
    prefix: '__connect.errors.',
    topic: '__connect.errors.topic',
    reasons: ['__connect.errors.exception.message', '__connect.errors.exception.class.name'],
  },
  // Spring for Apache Kafka.
  {
    prefix: 'kafka_dlt-',
    topic: 'kafka_dlt-original-topic',
    reasons: ['kafka_dlt-exception-message', 'kafka_dlt-exception-fqcn'],
  },
  // Spring Cloud Stream.
  { prefix: 'x-original-', topic: 'x-original-topic', reasons: ['x-exception-message', 'x-exception-fqcn'] },
  { prefix: 'x-exception-', topic: 'x-original-topic', reasons: ['x-exception-message', 'x-exception-fqcn'] },
] as const

const MAX_REASON_LENGTH = 300
/** Only this prefix of an oversized header is decoded. */
const MAX_REASON_BYTES = 16 * 1024
const MAX_NAME_BYTES = 1024
const decoder = new TextDecoder()

/** The failure details from a dead letter's headers. Any producer can forge them. */
export interface Failure {
  /** The group that failed. null if not recorded, as with Connect and Java's Kafka Streams. */
  readonly group: string | null
  /** The original topic. null if not recorded. */
  readonly origin: string | null
  readonly reason: string | null
}

export function failureOf(headers: readonly Header[]): Failure {
  const text = (name: string, bytes: number): string | null => {
    const value = headers.findLast(({ key }) => key === name)?.value ?? null
    return value === null || typeof value === 'string' ? value : decoder.decode(value.subarray(0, bytes))
  }
  const group = text(HEADER.group, MAX_NAME_BYTES)
  for (const { topic, reasons } of HEADER_CONVENTIONS) {
    const reason =
      reasons.map((name) => text(name, MAX_REASON_BYTES)).find((value) => value !== null && value !== '') ?? null
    const origin = text(topic, MAX_NAME_BYTES)
    if (origin !== null || reason !== null) return { group, origin, reason }
  }
  return { group, origin: null, reason: null }
}

/** The original topic, whose tags also apply to the dead letter. Data contract rules record it in `__rule.topic`. */
export function originOf(headers: readonly Header[]): string | null {
  const ofRule = headers.findLast(({ key }) => key === '__rule.topic')
  const { origin } = failureOf(ofRule === undefined ? headers : [...headers, { ...ofRule, key: HEADER.topic }])
  return origin !== null && /^[\w.-]{1,249}$/.test(origin) ? origin : null
}

/** The partition in the original topic. Spring stores it as four bytes, and the others as text. */
export function originalPartitionOf(headers: readonly Header[]): number | null {
  const names = HEADER_CONVENTIONS.map(({ topic }) => topic.replace(/topic$/, 'partition'))
  const value = headers.findLast(({ key }) => names.includes(key))?.value ?? null
  if (value === null || value.length > 9) return null
  const text = typeof value === 'string' ? value : decoder.decode(value)
  if (/^\d+$/.test(text)) return Number(text)
  if (typeof value === 'string' || value.length !== 4) return null
  return value.reduce((partition, byte) => partition * 256 + byte, 0)
}

/** True for a header that may contain values of the record, such as the text of an error. */
export function quotesRecord({ key }: Header): boolean {
  if (key === '__rule.exception' || key === STREAMS_HEADER.stepInput) return true
  return /(?:message|stacktrace)$/.test(key) && HEADER_CONVENTIONS.some(({ prefix }) => key.startsWith(prefix))
}

const STATUS_CODE_PATTERNS = [
  // `status code 503`, `errno=111`, `SQLSTATE 23P01`
  /\b(?:status|code|statuscode|errorcode|errno|sqlstate)["']?[\s:=[(]{0,3}\d[\dA-Z]{0,4}\b(?![.-]\d)/gi,
  // `HTTP/1.1 400`, `SMTP 550 5.1.1`, `responded with 429`, `503 Service Unavailable` at the start
  /(?:^|\b(?:https?(?:\/[\d.]{1,3})?|e?smtp|ftp|error|exception|returned|responded(?: with)?|response))[\s:=[(]{0,3}[1-5]\d\d\b(?![.-]\d)(?: [245]\.\d{1,3}\.\d{1,3})?/gi,
  /\b[45]\d\d[ :]{1,2}(?:bad (?:request|gateway)|unauthorized|forbidden|too many|internal server|service unavailable|gateway time)/gi,
  /\b(?:ORA-\d{5}|E11000)\b/gi,
]
const ID_OR_NUMBER = /\b[\da-f]{8}-[\da-f-]{27}\b|\d+/gi

/**
 * The first line of the reason with numbers and ids masked, for grouping similar failures. Status codes stay, because
 * they decide whether a redrive can succeed.
 */
export function normalizeReason({ reason }: Failure): string | null {
  if (reason === null) return null
  const [line = ''] = reason.trim().split('\n', 1)
  const inCodes = new Set<number>()
  for (const { 0: code, index } of STATUS_CODE_PATTERNS.flatMap((pattern) => [...line.matchAll(pattern)])) {
    for (let at = index; at < index + code.length; at++) inCodes.add(at)
  }
  return line
    .replace(ID_OR_NUMBER, (number, index: number) => (inCodes.has(index) ? number : '…'))
    .slice(0, MAX_REASON_LENGTH)
}

/** The headers that the record had before it failed. */
export function withoutFailureHeaders<T extends Header>(headers: readonly T[]): T[] {
  return headers.filter(({ key }) => !HEADER_CONVENTIONS.some(({ prefix }) => key.startsWith(prefix)))
}

const MAX_ERROR_CHARACTERS = 4000

/**
 * Shortens an error message or stack trace for a header. Errors often quote the record, which could make the dead
 * letter too large to store. The end is kept, because it has the stack frames.
 */
export function abbreviateError(text: string): string {
  if (text.length <= MAX_ERROR_CHARACTERS) return text
  const omitted = text.length - MAX_ERROR_CHARACTERS
  return `${text.slice(0, MAX_ERROR_CHARACTERS / 2)} [${omitted} characters omitted] ${text.slice(-MAX_ERROR_CHARACTERS / 2)}`
}

/** The group's own retry topic with zero delay. */
export function redriveTopicOf(groupId: string): string {
  return `${groupId}.retry.0`
}

/** The topic that records which dead letters have been redriven. */
export function ledgerTopicOf(topic: string): string {
  return `${topic}.redriven`
}

/** `orders.dlq`, `orders-dlt`, `orders.dead`, `dead-letters.orders` */
export function isDeadLetterTopic(name: string): boolean {
  if (isRedriveHelper(name)) return false
  return /(?:^|[._-])(?:dlq|dlt|dead[._-]?letters?(?:[._-]queue)?)(?:$|[._-])|[._-]dead$/i.test(name)
}

/** The inverse of `ledgerTopicOf`. Returns null for any other name. */
export function topicOfLedger(name: string): string | null {
  const suffix = ledgerTopicOf('')
  return name.endsWith(suffix) ? name.slice(0, -suffix.length) : null
}
