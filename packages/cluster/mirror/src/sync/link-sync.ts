/**
 * Periodically syncs a mirror's topics, groups and ACLs, and drives its switchover. An instance serves one desired
 * state. A change of that state aborts the current pass, so no group is overwritten after a failover.
 */
import { type ScheduledTask, Scheduler } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { type LinkReport, linkReportKey } from '@ottla/platform'
import { MIRROR_LINK_PREFIX, type MirrorLink } from '@ottla/protocol'
import type { Source } from '../source.ts'
import type { StatusTopic } from '../status-topic.ts'
import { configsOf, type MirrorWorld } from '../world.ts'
import { AclSync } from './acls.ts'
import { ApplicationSync } from './applications.ts'
import { GroupConfigSync } from './group-configs.ts'
import { GroupSync } from './groups.ts'
import { Promotion } from './promotion.ts'
import { syncRevocations } from './revocations.ts'
import { advanceSwitchover, type Reports, reportsOf } from './switchover.ts'
import { ALL_BROKERS, SyncPass } from './sync-pass.ts'
import { removeDeletedTopicStates, syncTopics } from './topics.ts'

/** The pause between two passes, by desired state. */
const PAUSE_MS = { mirroring: 2000, paused: 2000, promoting: 500, stopping: 50 } as const
const STOPPED_PAUSE_MS = 5000
const MAX_MESSAGES = 50
const MAX_MESSAGE_LENGTH = 400

export class LinkSync {
  readonly #world: MirrorWorld
  readonly #status: StatusTopic
  readonly #source: Source
  readonly #name: string
  readonly #initialLink: MirrorLink
  readonly #abort = new AbortController()
  readonly #loop: ScheduledTask
  readonly #applications: ApplicationSync
  readonly #groups: GroupSync
  readonly #groupConfigs = new GroupConfigSync()
  readonly #promotion = new Promotion()
  #acls: AclSync | null = null
  #lastReportJson = ''

  constructor(world: MirrorWorld, status: StatusTopic, source: Source, name: string, link: MirrorLink) {
    this.#world = world
    this.#status = status
    this.#source = source
    this.#name = name
    this.#initialLink = link
    this.#applications = new ApplicationSync(status)
    this.#groups = new GroupSync(status, this.#applications)
    const scheduler = new Scheduler({ clock: world.broker.clock, logger: world.logger })
    let pauseMs = 0
    this.#loop = scheduler.every(
      'mirror synchronization',
      () => pauseMs,
      async () => (pauseMs = await this.#step()),
    )
  }

  close(): void {
    this.#abort.abort()
    this.#loop.cancel()
  }

  async #step(): Promise<number> {
    const { broker, logger } = this.#world
    const { id, order } = this.#initialLink
    try {
      await broker.metadata.caughtUp()
      const link = configsOf(this.#world).links.get(this.#name)
      if (link?.id !== id || link.order !== order || !this.#status.isLeader) return PAUSE_MS[order]
      const pass = new SyncPass(this.#world, this.#name, link, this.#abort.signal)
      if (order === 'stopping' && pass.ownTopicStates().length === 0) return STOPPED_PAUSE_MS
      await this.#status.catchUp()
      await this.#report(pass, await this.#run(pass, this.#status.reports.ofPartitions(id)))
    } catch (error) {
      const level = this.#abort.signal.aborted ? 'debug' : 'warn'
      logger.log(level, 'failed to synchronize a mirror; retrying', { mirror: this.#name, error })
      return Math.max(PAUSE_MS[order], PAUSE_MS.promoting)
    }
    return PAUSE_MS[order]
  }

  /** Resolves to the reason why a switchover is blocked, or null. */
  async #run(pass: SyncPass, reports: Reports): Promise<string | null> {
    const { order, from } = pass.link
    if (order === 'paused') return null
    if (order === 'stopping') await removeDeletedTopicStates(pass)
    let waitingFor = await advanceSwitchover(pass, reports)
    if (order === 'stopping') return waitingFor
    await pass.attempt(`the source ${from}`, async () => {
      const source = await this.#source.client()
      const sourceTopics = await syncTopics(pass, source)
      this.#source.responded()
      await pass.attempt('applications', () => this.#applications.run(pass, sourceTopics))
      const blockedReason = (): Promise<string | null> => this.#promotion.blockedReason(pass, source.admin(), reports)
      if (order === 'promoting') waitingFor ??= await blockedReason()
      await this.#syncGroupsAndAcls(pass, source, reports)
      if (order !== 'promoting' || waitingFor !== null || pass.problems.length > 0) return
      // The groups were copied at zero lag. Verify that the source has not advanced since.
      waitingFor = await blockedReason()
      if (waitingFor === null) await this.#stop(pass)
    })
    return order === 'promoting' ? (pass.problems[0] ?? waitingFor) : waitingFor
  }

  async #syncGroupsAndAcls(pass: SyncPass, source: Kafka, reports: Reports): Promise<void> {
    const healthy = pass
      .topics()
      .flatMap((mirrorTopic) =>
        reportsOf(mirrorTopic, reports).flatMap((report, index) =>
          report?.state === 'mirroring' ? `${mirrorTopic.topic.name}-${index}` : [],
        ),
      )
    await pass.attempt('groups', () => this.#groups.run(pass, source, new Set(healthy)))
    await pass.attempt('group configs', () => this.#groupConfigs.run(pass, source.admin()))
    if (!pass.link.acls) {
      pass.leftBehind.acls = ['any ACLs of the source, because the mirror has no --acls']
      return
    }
    const groups = this.#groups.mirroredGroups(pass.link)
    if (pass.link.isFailback === true) {
      await pass.attempt('revoked ACLs', () => syncRevocations(pass, source.admin(), this.#status, groups))
    }
    await pass.attempt('ACLs', async () => {
      this.#acls ??= new AclSync(this.#copiedAcls())
      await this.#acls.run(pass, source.admin(), groups)
    })
  }

  #copiedAcls(): readonly string[] {
    const { id, previousId = id } = this.#initialLink
    const { reports } = this.#status
    return this.#acls?.report ?? (reports.ofLink(id) ?? reports.ofLink(previousId))?.acls ?? []
  }

  async #stop({ link, local, call }: SyncPass): Promise<void> {
    const set = { [MIRROR_LINK_PREFIX + this.#name]: JSON.stringify({ ...link, order: 'stopping', isPromoted: true }) }
    await local.configs.change(ALL_BROKERS, { set }, call)
  }

  async #report(
    { problems, warnings, leftBehind, groupsAtRisk, call }: SyncPass,
    waitingFor: string | null,
  ): Promise<void> {
    call.signal.throwIfAborted()
    const { id } = this.#initialLink
    const before = this.#status.reports.ofLink(id)
    const content = {
      lastContactMs: this.#source.lastContactMs ?? before?.lastContactMs ?? null,
      problems: problems.slice(0, MAX_MESSAGES),
      warnings: warnings.slice(0, MAX_MESSAGES),
      leftBehind: {
        ...before?.leftBehind,
        ...Object.fromEntries(Object.entries(leftBehind).map(([step, lines]) => [step, abridge(lines)])),
      },
      groupsAtRisk: groupsAtRisk === null ? (before?.groupsAtRisk ?? null) : abridge(groupsAtRisk),
      waitingFor,
      acls: this.#copiedAcls(),
    }
    const json = JSON.stringify(content)
    if (json === this.#lastReportJson) return
    for (const problem of content.problems) {
      if (before?.problems.includes(problem) !== true) {
        this.#world.logger.log('warn', 'mirror synchronization encountered a problem', { mirror: this.#name, problem })
      }
    }
    const report: LinkReport = { atMs: this.#world.broker.clock.now(), ...content }
    await this.#status.write(linkReportKey(id), report)
    this.#lastReportJson = json
  }
}

/** The source's users choose the names, and the whole report must fit into one record. */
function abridge(lines: readonly string[]): string[] {
  const shown = lines
    .toSorted()
    .slice(0, MAX_MESSAGES)
    .map((line) => line.slice(0, MAX_MESSAGE_LENGTH))
  return lines.length > shown.length ? [...shown, `and ${lines.length - shown.length} more like these`] : shown
}
