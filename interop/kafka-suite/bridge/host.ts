// The process that runs the Ottla nodes of one JVM. It serves Host.java over standard input and output, with one JSON
// object per line. An uncaught error in a node ends the process, and so fails the current test.
import { createInterface } from 'node:readline'
import { decodeMessage, encodeMessage, type MessageType, messageTypeByName, type RequestType } from '@ottla/protocol'
import { HostedNode } from './hosted-node.ts'

interface Request {
  readonly id: number
  /** The handle of a `HostedNode`, or null to call `host`. */
  readonly node: number | null
  readonly method: string
  readonly args: readonly unknown[]
}

const MAX_LOG_LINES = 5000
const nodes = new Map<number, HostedNode>()
const logLines: string[] = []

function log(line: string): void {
  if (logLines.length < MAX_LOG_LINES) logLines.push(line)
}

const host = {
  hasNodes: (): boolean => nodes.size > 0,
  takeLog: (): string => logLines.splice(0).join(''),

  /** Stops the nodes that a test has left running. */
  async reset(): Promise<void> {
    await Promise.all(Array.from(nodes.values(), (node) => node.stop()))
    nodes.clear()
    logLines.length = 0
  },

  /** Sends a request with a broker's privileges, and waits until all brokers have seen its effect. Both are Base64. */
  async sendToController(api: string, version: number, encoded: string): Promise<string> {
    const requestType = messageTypeByName(`${api}Request`) as RequestType<object, object>
    const responseType = messageTypeByName(`${api}Response`) as MessageType<object>
    const request = decodeMessage(requestType, Buffer.from(encoded, 'base64'), version)
    const brokers = [...nodes.values()].flatMap((node) => node.runningBroker ?? [])
    const response = await brokers[0]!.controller.send(requestType, request)
    await Promise.all(brokers.map(({ metadata }) => metadata.caughtUp()))
    return encodeMessage(responseType, response, version).toString('base64')
  },
}

function nodeOf(handle: number): HostedNode {
  if (!nodes.has(handle)) nodes.set(handle, new HostedNode(log))
  return nodes.get(handle)!
}

async function serve({ id, node, method, args }: Request): Promise<void> {
  const target = node === null ? host : nodeOf(node)
  try {
    const value: unknown = await Reflect.apply(Reflect.get(target, method) as () => unknown, target, args)
    console.log(JSON.stringify({ id, value: value ?? null }))
  } catch (error) {
    console.log(JSON.stringify({ id, error: `${method} failed: ${String(error)}` }))
  }
}

// Requests run concurrently, because starting one node may wait for another.
for await (const line of createInterface({ input: process.stdin })) void serve(JSON.parse(line) as Request)
process.exit()
