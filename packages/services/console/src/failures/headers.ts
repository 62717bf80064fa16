/**
 * Applications that put aside a record say in its headers why, and from which topic it came. Each family of programs
 * has its own names.
 */

interface Header {
  readonly key: string
  /** The server passes bytes, and the pages pass a string. */
  readonly value: { toString(): string } | null
}

const FAMILIES = [
  // Kafka itself (KIP-1191) and Ottla's client.
  { prefix: '__dlq.errors.', topic: '__dlq.errors.topic', reasons: ['__dlq.errors.message'] },
  {
    prefix: '__streams.errors.',
    topic: '__streams.errors.topic',
    reasons: ['__streams.errors.message', '__streams.errors.exception'],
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

const MAX_REASON = 300

export interface Failure {
  /** The topic that the record came from. null if no header says it. */
  readonly origin: string | null
  readonly reason: string | null
}

export function failureOf(headers: readonly Header[]): Failure {
  const text = (name: string): string | null => headers.findLast(({ key }) => key === name)?.value?.toString() ?? null
  for (const { topic, reasons } of FAMILIES) {
    const reason = reasons.map(text).find((one) => one !== null && one !== '') ?? null
    const origin = text(topic)
    if (origin !== null || reason !== null) return { origin, reason }
  }
  return { origin: null, reason: null }
}

/** The first line of the reason without its numbers and ids. So equal failures of different records are one. */
export function kindOf({ reason }: Failure): string | null {
  if (reason === null) return null
  const [line = ''] = reason.trim().split('\n', 1)
  return line.replace(/\b[\da-f]{8}-[\da-f-]{27}\b|\d+/gi, '…').slice(0, MAX_REASON)
}

/** The headers that the record had before it failed. */
export function withoutFailure<T extends Header>(headers: readonly T[]): T[] {
  return headers.filter(({ key }) => !FAMILIES.some(({ prefix }) => key.startsWith(prefix)))
}

/** `orders.dlq`, `orders-dlt`, `orders.dead`, `dead-letters.orders` */
export function isDeadLetterTopic(name: string): boolean {
  return /(?:^|[._-])(?:dlq|dlt|dead[._-]?letters?(?:[._-]queue)?)(?:$|[._-])|[._-]dead$/i.test(name)
}
