/**
 * A dead letter holds the input record of its task. If that record had no effect before it failed, a redrive processes
 * it again from its source. Otherwise that would double the state and the output of other steps, so the letter also
 * holds the input of the failed step, and a redrive resumes there.
 */
import type { RecordHeaders } from '@ottla/client'
import { abbreviateError, HEADER, STREAMS_HEADER } from '@ottla/client/dead-letter-headers'
import type { ProcessingError } from '../errors.ts'
import { murmur3 } from '../murmur3.ts'
import { type InputRecord, NO_HEADERS, type OutputRecord, type RawRecord, type StreamRecord } from '../record.ts'
import type { Topology, TopologyNode } from '../topology/topology.ts'
import type { CallSubject } from './ordered-calls.ts'
import { forwardingOf } from './processor.ts'
import { fromTaggedJson, toTaggedJson } from './tagged-json.ts'

export interface StepFailure {
  readonly node: TopologyNode
  readonly subject: CallSubject
  /** See `CallOptions.part`. */
  readonly part?: unknown
}

interface FailedTask {
  readonly topology: Topology
  readonly applicationId: string
  readonly partition: number
}

interface StepInput extends Omit<StreamRecord, 'origin'> {
  readonly step: string
  readonly fingerprint: string
  readonly partition: number
  readonly part: unknown
}

/** A dead letter that has come back. */
export interface Redriven {
  /** The input record, with its original position. */
  readonly input: InputRecord
  readonly stepInput: StepInput | null
}

/** The error's headers match Java's (KIP-1034). With `hasDecrypted`, no value may be written that a step has seen. */
export function deadLetter(
  topic: string,
  task: FailedTask,
  failure: StepFailure,
  { cause }: ProcessingError,
  hasDecrypted: boolean,
): OutputRecord {
  const { origin } = failure.subject
  const error = cause instanceof Error ? cause : new Error(String(cause))
  return letterOf(topic, origin.record ?? { key: null, value: null, headers: NO_HEADERS }, {
    [STREAMS_HEADER.exception]: error.name,
    [STREAMS_HEADER.message]: abbreviateError(error.message),
    [STREAMS_HEADER.stacktrace]: abbreviateError(error.stack ?? ''),
    [STREAMS_HEADER.topic]: origin.topic,
    [STREAMS_HEADER.partition]: String(origin.partition),
    [STREAMS_HEADER.offset]: String(origin.offset),
    [HEADER.timestamp]: String(origin.record?.timestamp ?? 0),
    [HEADER.group]: task.applicationId,
    ...redriveHeaders(task, failure, hasDecrypted),
  })
}

/** Returns a redriven record to the dead letter topic, because the application cannot process it. */
export function returnedLetter(topic: string, redriven: RawRecord, reason: string): OutputRecord {
  const { [HEADER.redrivenFrom]: _, ...headers } = redriven.headers
  return letterOf(topic, { ...redriven, headers }, { [STREAMS_HEADER.message]: `cannot redrive the record: ${reason}` })
}

/** The letter gets the current time, or retention could delete the failures of a replay at once. */
function letterOf(topic: string, record: Omit<RawRecord, 'timestamp'>, added: Record<string, string>): OutputRecord {
  const { key, value } = record
  // An input that is itself a dead letter must not pass on the instructions for its own redrive.
  const { [STREAMS_HEADER.stepInput]: _input, [STREAMS_HEADER.problem]: _problem, ...others } = record.headers
  const headers: Record<string, RecordHeaders[string]> = HEADER.group in added ? others : { ...record.headers }
  for (const [name, text] of Object.entries(added)) headers[name] = Buffer.from(text)
  return { topic, partition: undefined, key, value, timestamp: undefined, headers, refused: undefined }
}

function redriveHeaders(
  { topology, partition }: FailedTask,
  { node, subject, part }: StepFailure,
  hasDecrypted: boolean,
): Record<string, string> {
  const isRepeatable = part === undefined && ancestorsOf(topology, node).every((each) => leavesNoTrace(topology, each))
  if (isRepeatable && subject.origin.record !== undefined) return {}
  if (!('value' in subject)) return { [STREAMS_HEADER.problem]: 'they are failures of a timer' }
  if (hasDecrypted) return { [STREAMS_HEADER.problem]: 'the input of their step has decrypted data' }
  const { key, value, timestamp, headers } = subject
  const position = { step: node.name, fingerprint: fingerprintOf(topology, node), partition, part }
  try {
    const input: StepInput = { key, value, timestamp, headers, ...position }
    return { [STREAMS_HEADER.stepInput]: toTaggedJson(input) }
  } catch {
    return { [STREAMS_HEADER.problem]: 'the input of their step is not plain data' }
  }
}

function ancestorsOf(topology: Topology, node: TopologyNode): TopologyNode[] {
  const found = new Set([node])
  for (const { parents } of found) {
    for (const parent of parents) found.add(topology.nodes.get(parent)!)
  }
  return [...found].slice(1)
}

/** True if the node changes no state, and passes each record to at most one step. */
function leavesNoTrace({ nodes }: Topology, node: TopologyNode): boolean {
  const forwarding = node.type === 'processor' ? forwardingOf(node.supplier) : 'all'
  if (forwarding !== 'all') return forwarding === 'one'
  return [...nodes.values()].filter(({ parents }) => parents.includes(node.name)).length === 1
}

/** Another version of the topology can give a generated name to another step. */
function fingerprintOf(topology: Topology, node: TopologyNode): string {
  if (!/\d{10}/.test(node.name)) return ''
  const names = ancestorsOf(topology, node).map(({ name }) => name)
  return murmur3(Buffer.from(names.join())).toString('base64')
}

/** Returns the reason if the record cannot be a dead letter of this topology. Any producer can forge the headers. */
export function readRedriven(record: RawRecord, topology: Topology, deadLetterTopic: string): Redriven | string {
  const text = (name: string): string | undefined => record.headers[name]?.toString()
  if (text(HEADER.redrivenFrom) !== deadLetterTopic) return `it does not come from "${deadLetterTopic}"`
  const [topic, stepText] = [text(STREAMS_HEADER.topic), text(STREAMS_HEADER.stepInput)]
  const numbers = [STREAMS_HEADER.partition, STREAMS_HEADER.offset, HEADER.timestamp].map((name) => Number(text(name)))
  const [partition, offset, timestamp] = numbers as [number, number, number]
  const stepInput = stepText === undefined ? null : parseStepInput(stepText)
  if (topic === undefined || !numbers.every(Number.isSafeInteger) || stepInput === undefined) {
    return 'its headers are invalid'
  }
  const node = stepInput && topology.nodes.get(stepInput.step)
  if (
    node !== null &&
    (node === undefined || node.type === 'source' || fingerprintOf(topology, node) !== stepInput!.fingerprint)
  ) {
    return `step "${stepInput!.step}" no longer exists. A step keeps its name across versions only if you set \`name\``
  }
  const own = Object.entries(record.headers).filter(([name]) => !/^__(?:dlq|streams)\.errors\./.test(name))
  const { key, value } = record
  const headers = Object.fromEntries(own)
  return { input: { topic, partition, offset, key, value, timestamp, headers, isRedriven: true }, stepInput }
}

function parseStepInput(text: string): StepInput | undefined {
  try {
    const input = fromTaggedJson(text) as StepInput
    const isHeader = (value: unknown): boolean => value === null || Buffer.isBuffer(value)
    return Number.isFinite(input.timestamp) && Object.values(input.headers).flat().every(isHeader) ? input : undefined
  } catch {
    return undefined
  }
}
