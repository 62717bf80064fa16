/** Routes for partition reassignments. */

import { TimeSlicer } from '@ottla/base'
import { maxOf } from '@ottla/base/arrays'
import { type Admin, partial } from '@ottla/client'
import {
  cordonForDrain,
  fetchBalancerStatus,
  fetchLayout,
  isAsPlanned,
  type Move,
  nameOf,
  type PlanGoals,
  planInSteps,
  requireAllTopicsVisible,
  requireFeasible,
} from '@ottla/client/moves'
import { jsonObject, validateInput } from '@ottla/http'
import * as v from 'valibot'
import type { BalancerState, MoveList, MovePlan } from '../api-types.ts'
import { integerField, integersField, optionalInteger } from '../http/fields.ts'
import { ApiError, type Call, type Route } from '../http/route.ts'
import { summarizePlan } from '../reassignments/plan.ts'
import { CONTROLLER_CALL_OPTIONS, nullIfUnavailable } from './cluster.ts'
import { completeChange } from './topics.ts'

const LOG_DIRS_TIMEOUT_MS = 2000

const NewMoves = jsonObject({
  megabytesPerSecond: optionalInteger,
  drain: optionalInteger,
  moves: v.array(
    jsonObject({
      topic: v.string(),
      partition: integerField,
      replicas: v.optional(integersField),
      movingTo: v.optional(integersField),
      target: integersField,
    }),
  ),
})

export const moveRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/moves',
    permission: 'read',
    summary: 'Ongoing reassignments, and the latest plan started from this console',
    responseType: 'MoveList',
    run: listReassignments,
  },
  {
    method: 'GET',
    path: '/api/moves/plan',
    permission: 'read',
    summary: 'Plans a reassignment that balances the brokers or empties the broker `drain`, without starting it',
    query: { drain: 'the id of a broker' },
    responseType: 'MovePlan',
    run: async ({ kafka, watcher, query, clock, signal }): Promise<MovePlan> => {
      const admin = kafka.admin()
      const { brokers } = await admin.cluster.describe()
      const alive = brokers.filter(({ isFenced }) => !isFenced)
      const ids = alive.map(({ id }) => id)
      const layout = await watcher.probe.whileResponsive(ids, fetchLayout(admin))
      if (layout === null) {
        const silent = ids.filter((id) => watcher.probe.isSilent(id)).join(', ')
        throw new ApiError(
          503,
          'BROKER_NOT_AVAILABLE',
          `Planning requires a response from every broker. No response came from: ${silent}.`,
        )
      }
      const drain = query.get('drain')
      if (drain !== null) await requireAllTopicsVisible(admin, 'drain a broker')
      // A cluster before 4.0 does not list a broker that is down, but its partitions still name it.
      const known = new Set([...brokers.map(({ id }) => id), ...layout.partitions.flatMap(({ replicas }) => replicas)])
      if (drain !== null && !(/^\d+$/.test(drain) && known.has(Number(drain)))) {
        throw new ApiError(404, 'NOT_FOUND', `Broker "${drain}" not found. Known brokers: ${[...known].join(', ')}.`)
      }
      const goals: PlanGoals = drain === null ? { balance: 'fine' } : { drain: [Number(drain)] }
      const plan = await TimeSlicer.of(clock).runSteps(planInSteps(layout, goals), signal)
      return summarizePlan(layout, requireFeasible(plan))
    },
  },
  {
    method: 'POST',
    path: '/api/moves',
    permission: 'administer',
    summary:
      'Starts a reassignment. `moves` comes from a plan. `megabytesPerSecond` is the replication throttle of each broker. `drain` names a broker that the balancer must not fill again',
    responseType: 'Done',
    body: NewMoves,
    run: startReassignments,
  },
  {
    method: 'DELETE',
    path: '/api/moves',
    permission: 'administer',
    summary: 'Cancels all reassignments. Unfinished partitions stay on their original brokers',
    responseType: 'Done',
    run: async (call) => {
      const { replicas } = call.kafka.admin()
      await call.reassigner.stop()
      // Other clients may have started reassignments too, and some may have completed by now.
      const others = (await replicas.reassignments()).map((reassignment) => ({ ...reassignment, replicas: null }))
      if (others.length > 0) await partial(replicas.reassign(others))
      return await completeChange(call, 'moves stopped', {})
    },
  },
]

async function listReassignments({ kafka, reassigner, clock, signal }: Call): Promise<MoveList> {
  const { replicas, cluster } = kafka.admin()
  const balancer = describeBalancer(kafka.admin(), signal)
  const moving = (await replicas.reassignments({ signal, ...CONTROLLER_CALL_OPTIONS }).catch(nullIfUnavailable)) ?? []
  const brokers = [...new Set(moving.flatMap(({ replicas: all }) => all))]
  // A dead broker must neither delay the list for long, nor hide the progress of the others.
  const directories = await Promise.all(
    brokers.map((id) => cluster.logDirectories(id, { signal, totalTimeoutMs: LOG_DIRS_TIMEOUT_MS }).catch(() => [])),
  )
  const sizes = new Map(
    directories
      .flat()
      .flatMap((directory) =>
        directory.replicas.map((replica) => [`${directory.brokerId} ${nameOf(replica)}`, replica.bytes]),
      ),
  )
  return {
    time: clock.now(),
    job: reassigner.job,
    balancer: await balancer,
    moves: moving.map(({ topic, partition, replicas: all, adding, removing }) => {
      const sizeOn = (id: number): number => sizes.get(`${id} ${nameOf({ topic, partition })}`) ?? 0
      const whole = maxOf(all.map(sizeOn))
      const copied = adding.reduce((sum, id) => sum + sizeOn(id), 0)
      return {
        topic,
        partition,
        from: all.filter((id) => !adding.includes(id)),
        to: all.filter((id) => !removing.includes(id)),
        share: whole === 0 || adding.length === 0 ? null : copied / (whole * adding.length),
      }
    }),
  }
}

async function describeBalancer(admin: Admin, signal: Call['signal']): Promise<BalancerState | null> {
  // The reassignments must still be listed while the balancer's broker is unreachable.
  const status = await fetchBalancerStatus(admin, { signal, ...CONTROLLER_CALL_OPTIONS }).catch(() => null)
  if (status === null || status.state === 'off') return null
  const { state, detail, problems, runningMoves, plannedMoves, remainingBytes } = status
  return { state, detail, problems, moves: runningMoves + plannedMoves, remainingBytes: String(remainingBytes) }
}

async function startReassignments(call: Call): Promise<object> {
  const body = validateInput(NewMoves, call.body)
  const limit = body.megabytesPerSecond ?? 0
  const placed = new Map(
    (await fetchLayout(call.kafka.admin())).partitions.map((partition) => [nameOf(partition), partition]),
  )
  const moves = body.moves.flatMap((move): Move[] => {
    const partition = placed.get(nameOf(move))
    // The topic was deleted after the plan was made.
    if (partition === undefined) return []
    const { replicas, movingTo, target } = move
    const current = [...partition.replicas, ...(partition.movingTo ?? [])]
    if (replicas !== undefined && !isAsPlanned({ replicas, movingTo }, current)) {
      throw new ApiError(
        409,
        'INVALID_REPLICA_ASSIGNMENT',
        `cannot start the reassignment: ${nameOf(move)} has been reassigned since the plan was made; reload the plan`,
      )
    }
    return [{ ...partition, target }]
  })
  const drain = typeof body.drain === 'number' ? [body.drain] : []
  if (drain.length > 0) await requireAllTopicsVisible(call.kafka.admin(), 'drain a broker')
  if (call.reassigner.job?.state !== 'runs') {
    await cordonForDrain(call.kafka.admin(), drain)
  }
  if (!call.reassigner.start(moves, limit <= 0 ? null : limit * 1_000_000, drain)) {
    throw new ApiError(
      409,
      'REASSIGNMENT_IN_PROGRESS',
      'cannot start a reassignment: a reassignment is running; wait for it to finish, or stop it',
    )
  }
  return await completeChange(call, 'moves started', { partitions: moves.length })
}
