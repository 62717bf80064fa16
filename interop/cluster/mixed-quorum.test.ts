// A quorum of three controllers, Ottla, Apache Kafka 4.3.1 and Apache Kafka 4.4.0, with a broker of Ottla and one of
// Apache Kafka. While topics are created on both, the leader is killed until each controller has been the leader. No
// acknowledged topic may be lost, and the metadata logs must be equal byte for byte.

import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFailed, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { sized } from '../harness/options.ts'
import { apacheKafka, OTTLA } from '../harness/targets/local-nodes.ts'
import { Controllers, Member } from '../harness/targets/members.ts'
import { dump } from '../storage/directories/handover.ts'
import { TopicLoad } from './topic-load.ts'

const PROGRAMS = [OTTLA, apacheKafka('4.3.1'), apacheKafka('4.4.0')]
const BROKERS = [OTTLA, apacheKafka('4.4.0')]
/** The next leader is random. So it can take more than three rounds until each controller has been the leader. */
const MOST_ROUNDS = 20

test.for(sized(['dynamic'], ['dynamic', 'static']))(
  'each controller of a %s quorum leads, and no topic is lost',
  async (kind) => {
    const dir = mkdtempSync(join(tmpdir(), 'interop-quorum-'))
    const release = ['--release-version', '4.3-IV0']
    const controllers = await Controllers.format(dir, {
      programs: PROGRAMS,
      isStatic: kind === 'static',
      format: release,
    })
    const { members, settings } = controllers
    const brokers: Member[] = []
    for (const program of BROKERS) {
      const id = members.length + brokers.length + 1
      brokers.push(new Member({ dir, id, port: await freePort(), role: 'broker', program, settings }))
    }
    await Promise.all(brokers.map((broker) => broker.format(...release)))
    for (const member of [...members, ...brokers]) member.start()
    onTestFailed(() => {
      for (const { id, child } of brokers) console.log(`broker ${id}:\n${child?.output()}`)
    })

    const loads = await Promise.all(brokers.map((broker) => TopicLoad.begin(broker)))
    const leaders = new Set<Member>()
    let epochs = 0
    for (; leaders.size < members.length && epochs < MOST_ROUNDS; epochs++) {
      await controllers.allFollow()
      const { member, described } = await controllers.leader()
      const hasLed = leaders.has(member)
      leaders.add(member)
      console.log(`      epoch ${described.leaderEpoch}: node ${member.id} leads (${PROGRAMS[member.id - 1]!.name})`)
      // Apache Kafka's controllers wait less before an election, so after a kill they could win again and again. A
      // leader that stops chooses its successor, so it gives the other controllers a chance.
      await (hasLed ? member.stop() : member.kill())
      await controllers.leaderAfter(described.leaderEpoch)
      member.start()
    }
    await controllers.allFollow()
    const missing = members.filter((member) => !leaders.has(member)).map(({ id }) => id)
    expect.soft(missing, `controllers that did not lead in ${epochs} epochs`).toEqual([])
    for (const load of loads) await load.end(epochs)
    for (const member of [...brokers, ...members]) await member.stop()
    expect(controllers.haveEqualLogs(), 'the metadata logs are equal').toBe(true)
    for (const { logDir } of members) await dump(logDir)
  },
)
