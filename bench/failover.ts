/**
 * Kills the active one of three controllers, and measures the time until the next one has committed a change. All
 * controllers have Kafka's default settings.
 */
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { NetworkError } from '@ottla/base'
import {
  createIncrementalAlterConfigsRequest,
  createIncrementalAlterConfigsRequestAlterableConfig,
  createIncrementalAlterConfigsRequestAlterConfigsResource,
  ErrorCode,
  IncrementalAlterConfigsRequestType,
  IncrementalAlterConfigsResponseType,
} from '@ottla/protocol'
import { sleep } from '../interop/harness/process.ts'
import { Controllers, LIMIT_MS, type Member } from '../interop/harness/targets/members.ts'
import type { Row } from './report.ts'
import { programOf, type ServerKind } from './servers.ts'

/** With five pairs, each server loses its controller ten times. */
const KILLS_PER_PAIR = 2
/** After a controller has started again, the others need this time to become idle. */
const SETTLE_MS = 1000
const BROKER_RESOURCE = 4

export async function failover(work: string, pairs: number): Promise<Row> {
  const milliseconds: Record<ServerKind, number[]> = { kafka: [], ottla: [] }
  for (const kind of ['kafka', 'ottla'] as const) {
    milliseconds[kind] = await failoversOf(kind, join(work, `failover-${kind}`), pairs * KILLS_PER_PAIR)
    console.log(`failover ${kind}: ${milliseconds[kind].map((ms) => ms.toFixed(0)).join(' ')} ms`)
  }
  return {
    what: `kill -9 of the active controller until the next one commits a change, ms (three controllers, ${pairs * KILLS_PER_PAIR} kills)`,
    policy: "each server's own",
    better: 'less',
    goal: 1 / 5,
    ...milliseconds,
  }
}

async function failoversOf(kind: ServerKind, dir: string, kills: number): Promise<number[]> {
  mkdirSync(dir)
  const controllers = await Controllers.format(dir, { programs: Array(3).fill(programOf(kind)) })
  const { members } = controllers
  const milliseconds: number[] = []
  try {
    for (const member of members) member.start()
    for (let kill = 0; kill < kills; kill++) {
      await controllers.allFollow()
      await sleep(SETTLE_MS)
      const { member } = await controllers.leader()
      const others = members.filter((other) => other !== member)
      // The connections are open before the kill.
      await Promise.all(others.map(changes))
      const killedAt = performance.now()
      const killed = member.kill()
      await someoneChanges(others)
      milliseconds.push(performance.now() - killedAt)
      await killed
      member.start()
    }
  } finally {
    for (const member of members) await member.kill()
    rmSync(dir, { recursive: true, force: true })
  }
  return milliseconds
}

/** Asks all controllers again and again, until one has committed a change. */
async function someoneChanges(members: readonly Member[]): Promise<void> {
  const end = performance.now() + LIMIT_MS
  let isOver = false
  const ask = async (member: Member): Promise<void> => {
    while (!isOver && !(await changes(member))) {
      if (performance.now() > end) throw new Error(`no controller is active: ${member.child?.output().slice(-500)}`)
      await sleep(2)
    }
    isOver = true
  }
  await Promise.race(members.map(ask))
}

let lastValue = 1_000_000

/** Sets a config of all brokers. False if the controller is not the active one, or does not respond. */
async function changes(member: Member): Promise<boolean> {
  const config = createIncrementalAlterConfigsRequestAlterableConfig({
    name: 'message.max.bytes',
    value: String(++lastValue),
  })
  const resource = createIncrementalAlterConfigsRequestAlterConfigsResource({
    resourceType: BROKER_RESOURCE,
    resourceName: '',
    configs: [config],
  })
  const request = createIncrementalAlterConfigsRequest({ resources: [resource] })
  try {
    const peer = await member.peer()
    const [type, response] = [IncrementalAlterConfigsRequestType, IncrementalAlterConfigsResponseType]
    const { responses } = await peer.request(type, response, 1, request)
    const { errorCode, errorMessage } = responses[0]!
    if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.NOT_CONTROLLER) {
      throw new Error(`the change was refused: ${errorCode} ${errorMessage}`)
    }
    return errorCode === ErrorCode.NONE
  } catch (error) {
    if (error instanceof NetworkError) return false
    throw error
  }
}
