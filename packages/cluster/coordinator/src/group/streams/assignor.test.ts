import { SimRandom } from '@ottla/io-sim'
import { describe, expect, it } from 'vitest'
import { type AssignorMember, assignTasks } from './assignor.ts'
import { NO_TASKS, type TaskKey, type Tasks } from './tasks.ts'

type Subtopologies = Parameters<typeof assignTasks>[1]

function member(memberId: string, processId: string, previous: Tasks = NO_TASKS): AssignorMember {
  return { memberId, processId, previous, offsets: new Map() }
}

/** Everybody keeps what they have, and then the assignor decides again. */
function again(members: readonly AssignorMember[], targets: ReadonlyMap<string, Tasks>): AssignorMember[] {
  return members.map((one) => ({ ...one, previous: targets.get(one.memberId) ?? NO_TASKS }))
}

const activeTasks = (targets: ReadonlyMap<string, Tasks>): TaskKey[][] =>
  [...targets.values()].map(({ active }) => [...active].sort())
const sizes = (targets: ReadonlyMap<string, Tasks>): number[] => [...targets.values()].map(({ active }) => active.size)

function check(members: readonly AssignorMember[], subtopologies: Subtopologies, standbys: number): Map<string, Tasks> {
  const targets = assignTasks(members, subtopologies, standbys)
  const processes = new Map(members.map(({ memberId, processId }) => [memberId, processId]))
  for (const [id, { taskCount, isStateful }] of subtopologies) {
    for (let partition = 0; partition < taskCount; partition++) {
      const task: TaskKey = `${id}/${partition}`
      const having = (kind: keyof Tasks): string[] =>
        [...targets].flatMap(([memberId, tasks]) => (tasks[kind].has(task) ? [processes.get(memberId)!] : []))
      const [active, standby] = [having('active'), having('standby')]
      const places = new Set(processes.values()).size
      expect(active).toHaveLength(1)
      expect(standby).toHaveLength(isStateful ? Math.min(standbys, places - 1) : 0)
      expect(new Set([...active, ...standby]).size).toBe(active.length + standby.length)
    }
  }
  return targets
}

describe('the sticky assignor for streams groups', () => {
  it('assigns every task once, with its replicas in other processes, and moves no active task without a reason', () => {
    for (let seed = 1; seed <= 300; seed++) {
      const random = new SimRandom(seed)
      const subtopologies: Subtopologies = new Map(
        Array.from({ length: 1 + random.below(3) }, (_, i) => [
          String(i),
          { taskCount: 1 + random.below(9), isStateful: random.float() < 0.5 },
        ]),
      )
      const standbys = random.below(3)
      let members: AssignorMember[] = []
      for (let step = 0; step < 6; step++) {
        if (members.length > 1 && random.float() < 0.3) members.splice(random.below(members.length), 1)
        else members.push(member(`m${step}`, `p${random.below(4)}`))
        const targets = check(members, subtopologies, standbys)
        members = again(members, targets)
        const next = check(members, subtopologies, standbys)
        expect(activeTasks(next), `seed ${seed}, step ${step}`).toEqual(activeTasks(targets))
      }
    }
  })

  it('gives each member an equal part, and moves only as many tasks as a new member needs', () => {
    const subtopologies = new Map([['0', { taskCount: 12, isStateful: true }]])
    let members = ['a', 'b', 'c'].map((id) => member(id, id))
    const before = check(members, subtopologies, 0)
    expect(sizes(before)).toEqual([4, 4, 4])
    members = [...again(members, before), member('d', 'd')]
    const after = check(members, subtopologies, 0)
    expect(sizes(after)).toEqual([3, 3, 3, 3])
    for (const [id, { active }] of before) {
      expect([...after.get(id)!.active].every((task) => active.has(task))).toBe(true)
    }
  })

  it('starts a task where its state already is', () => {
    const subtopologies = new Map([['0', { taskCount: 2, isStateful: true }]])
    const offsets = (task: TaskKey, offset: number): Pick<AssignorMember, 'offsets'> => ({
      offsets: new Map([[task, offset]]),
    })
    const members = [
      { ...member('a', 'a'), ...offsets('0/1', 70) },
      { ...member('b', 'b'), ...offsets('0/0', 90) },
    ]
    const targets = check(members, subtopologies, 0)
    expect([...targets.get('a')!.active]).toEqual(['0/1'])
    expect([...targets.get('b')!.active]).toEqual(['0/0'])
  })
})
