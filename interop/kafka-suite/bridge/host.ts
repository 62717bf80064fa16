// The process that runs the Ottla nodes of one JVM. It serves Host.java over standard input and output, with one JSON
// object per line. An uncaught error in a node ends the process, and so fails the current test.
import { createInterface } from 'node:readline'
import type { Broker } from '@ottla/broker'
import {
  type CreateAclsRequest,
  CreateAclsRequestType,
  createCreateAclsRequest,
  createDeleteAclsRequest,
  type DeleteAclsRequest,
  DeleteAclsRequestType,
} from '@ottla/protocol'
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

/** Sends a request to the controller with a broker's privileges, and waits until all brokers have seen its effect. */
async function changeMetadata(send: (controller: Broker['controller']) => Promise<unknown>): Promise<void> {
  const brokers = [...nodes.values()].flatMap((node) => node.runningBroker ?? [])
  await send(brokers[0]!.controller)
  await Promise.all(brokers.map(({ metadata }) => metadata.caughtUp()))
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

  async createAcl(creation: CreateAclsRequest['creations'][number]): Promise<void> {
    const request = createCreateAclsRequest({ creations: [{ ...creation, unknownTags: null }] })
    await changeMetadata((controller) => controller.send(CreateAclsRequestType, request))
  },

  async deleteAcls(filter: DeleteAclsRequest['filters'][number]): Promise<void> {
    const request = createDeleteAclsRequest({ filters: [{ ...filter, unknownTags: null }] })
    await changeMetadata((controller) => controller.send(DeleteAclsRequestType, request))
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
