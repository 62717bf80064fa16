import { SimClock } from '@ottla/io-sim'
import { ErrorCode } from '@ottla/protocol'
import { expect, it } from 'vitest'
import type { Engine } from '../../engine/engine.ts'
import { ClassicRebalancer, type RebalanceHandler } from './classic-rebalancer.ts'
import type { MembershipOptions } from './membership.ts'

const SESSION_MS = 3_000

/** Joins a group twice. The second JoinGroup takes `joinMs`. Returns the important steps in order. */
async function rejoin(leader: string, joinMs: number): Promise<string[]> {
  const clock = new SimClock()
  const steps: string[] = []
  let generationId = 0
  const attempt = async ({ name }: { name: string }, body: unknown): Promise<object> => {
    if (name === 'LeaveGroupRequest') steps.push('leaves')
    if (name !== 'JoinGroupRequest') return { errorCode: ErrorCode.NONE, assignment: Buffer.alloc(0) }
    const { memberId } = (body as (version: number) => { memberId: string })(9)
    if (++generationId === 2) await new Promise<void>((resolve) => clock.schedule(joinMs, resolve))
    return { errorCode: ErrorCode.NONE, generationId, leader, memberId: memberId || `member-${generationId}` }
  }
  const work: RebalanceHandler = {
    protocolType: 'consumer',
    prepare: async () => {},
    protocols: () => [],
    assign: async () => [],
    take: async () => {
      steps.push(`works as ${rounds.identity.memberId}`)
      return generationId === 1
    },
    release: async () => {},
    lost: async () => void steps.push(`loses the work of generation ${rounds.identity.generationId}`),
    failed: (error) => steps.push(error.message),
  }
  const engine = { world: { clock }, attempt, call: attempt } as unknown as Engine
  const options = { groupId: 'g', groupInstanceId: null, sessionTimeoutMs: SESSION_MS, heartbeatIntervalMs: 500 }
  const rounds: ClassicRebalancer = new ClassicRebalancer(engine, options as MembershipOptions, work)
  rounds.start()
  await clock.runFor(joinMs + 1_000)
  return steps
}

it('becomes a new member if a group of KIP-848 may have removed it before its JoinGroup arrived', async () => {
  const steps = await rejoin('', SESSION_MS)
  expect(steps).toEqual(['works as member-1', 'leaves', 'loses the work of generation 1', 'works as member-3'])
})

it('keeps its work if it joins in time, or if a classic group lets it wait for other members', async () => {
  expect(await rejoin('', SESSION_MS - 1)).toEqual(['works as member-1', 'works as member-1'])
  expect(await rejoin('other', 2 * SESSION_MS)).toEqual(['works as member-1', 'works as member-1'])
})
