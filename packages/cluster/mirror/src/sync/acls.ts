/**
 * Copies the source's ACLs as literal ACLs for each mirrored topic and group. A copied pattern would also match
 * resources that only this cluster has. Locally created ACLs are preserved.
 */
import { chunksOf } from '@ottla/base/arrays'
import { UNMASK_PREFIX } from '@ottla/base/system-topics'
import type { Acl, Admin } from '@ottla/client'
import {
  aclKey,
  aclsByKey,
  aclText,
  createAclMatcher,
  indexAcls,
  isGrant,
  isKnownAcl,
  narrowAcls,
  parseAclReportEntry,
  toAclReport,
} from '@ottla/platform'
import { type ControlResources, ResourceType, WILDCARD } from '@ottla/protocol'
import type { SyncPass } from './sync-pass.ts'

const CREATE_BATCH_SIZE = 1000
/** Bounds the work of one pass. */
const MAX_MATCHES = 50_000
/** The list of copied ACLs must fit into one record of the status topic. */
const MAX_REPORT_BYTES = 768 * 1024
const TOO_MANY_ACLS =
  'the mirrored topics and groups require too many literal ACLs. Create prefixed ACLs in this cluster, and turn off --acls'

export class AclSync {
  /** The ACLs that this mirror has created, by `aclKey`. */
  readonly #copied: Map<string, Acl>

  /** `report` is an earlier value of {@link report}. */
  constructor(report: readonly string[]) {
    this.#copied = aclsByKey(report.flatMap(parseAclReportEntry))
  }

  get report(): string[] {
    return toAclReport([...this.#copied.values()])
  }

  /**
   * The order of the steps ensures that no intermediate state allows more than the old or the new ACLs. Any consumer of
   * the source can add groups until a limit is exceeded, so new groups come last, and cannot fill the whole report.
   */
  async run(pass: SyncPass, source: Admin, groups: readonly string[]): Promise<void> {
    const { controlResources } = pass.world
    const topics = pass.topics().map(({ topic }) => topic.name)
    const sourceAcls = await source.acls.list({}, pass.call)
    const existing = aclsByKey(await pass.local.acls.list({}, pass.call))
    const localGrants = [...existing].flatMap(([key, acl]) => (isGrant(acl) && !this.#copied.has(key) ? acl : []))
    // A failback brings back the narrowed copies of this cluster's patterns, which would outlive a revoked pattern.
    const isCovered = createAclMatcher(localGrants, controlResources)
    const isPresent = (key: string, acl: Acl): boolean => existing.has(key) || isCovered(acl)
    const createMissing = async (wanted: Map<string, Acl>, maxReportBytes: number): Promise<void> => {
      const missing = [...wanted].flatMap(([key, acl]) => (isPresent(key, acl) ? [] : acl))
      await this.#create(pass, missing.filter(isDenial), maxReportBytes)
      await this.#create(pass, missing.filter(isGrant), maxReportBytes)
    }
    const copiedNames = new Set([...this.#copied.values()].flatMap((acl) => (acl.resource === 'group' ? acl.name : [])))
    const knownGroups = groups.filter((name) => copiedNames.has(name))
    const retained = narrow(sourceAcls, topics, knownGroups, controlResources)
    const obsolete = [...this.#copied].flatMap(([key, acl]) => (retained.has(key) ? [] : acl))
    await this.#delete(pass, obsolete.filter(isGrant))
    await createMissing(retained, MAX_REPORT_BYTES)
    await this.#delete(pass, obsolete.filter(isDenial))

    const newGroups = groups.filter((name) => !copiedNames.has(name))
    const candidates = [...narrow(sourceAcls, [], newGroups, controlResources)].filter(
      ([key, acl]) => !isPresent(key, acl),
    )
    const local = await findLocalGroups(pass, new Set(candidates.map(([, { name }]) => name)))
    for (const name of local) {
      pass.warnings.push(`group ${name} is already in use in this cluster, so its ACLs are not copied`)
    }
    await createMissing(new Map(candidates.filter(([, { name }]) => !local.has(name))), MAX_REPORT_BYTES / 2)
    const mirrored = { topic: new Set(topics), group: new Set(groups.filter((name) => !local.has(name))) }
    pass.leftBehind.acls = sourceAcls.flatMap((acl) =>
      existing.has(aclKey(acl)) ? [] : (describeOmission(acl, mirrored) ?? []),
    )
  }

  async #create(pass: SyncPass, acls: readonly Acl[], maxReportBytes: number): Promise<void> {
    if (acls.length === 0) return
    checkReportSize(toAclReport([...aclsByKey([...this.#copied.values(), ...acls]).values()]), maxReportBytes)
    for (const batch of chunksOf(acls, CREATE_BATCH_SIZE)) {
      // A request that fails may still have created some of them.
      for (const acl of batch) this.#copied.set(aclKey(acl), acl)
      await pass.local.acls.create(batch, pass.call)
    }
  }

  async #delete(pass: SyncPass, acls: readonly Acl[]): Promise<void> {
    for (const acl of acls) {
      await pass.local.acls.delete(acl, pass.call)
      this.#copied.delete(aclKey(acl))
    }
  }
}

export function checkReportSize(report: readonly string[], maxBytes: number = MAX_REPORT_BYTES): void {
  if (Buffer.byteLength(JSON.stringify(report)) > maxBytes) throw new Error(TOO_MANY_ACLS)
}

/**
 * Returns the groups that this cluster's own applications use. Consumers choose their group ids, so a user with a
 * wildcard ACL in the source could otherwise gain any of these groups by committing an offset under its name.
 */
export async function findLocalGroups(pass: SyncPass, names: ReadonlySet<string>): Promise<Set<string>> {
  const local = new Set<string>()
  if (names.size === 0) return local
  for (const { groupId, state } of await pass.local.groups.list(pass.call)) {
    if (!names.has(groupId)) continue
    const isInUse =
      state !== 'Empty' ||
      (await pass.local.groups.committed(groupId, pass.call)).some(({ topic }) => !pass.isFromSource(topic))
    if (isInUse) local.add(groupId)
  }
  return local
}

/** Returns null if the ACL is copied as it is. */
function describeOmission(acl: Acl, mirrored: Partial<Record<Acl['resource'], ReadonlySet<string>>>): string | null {
  const { resource, pattern, name } = acl
  if (!isKnownAcl(acl)) return `an ACL of ${acl.principal} on ${name}, which is of an unknown kind`
  const subject = aclText(acl)
  const names = mirrored[resource]
  if (names === undefined || name.startsWith(UNMASK_PREFIX)) return `${subject}: ACLs of this kind are not copied`
  if (pattern === 'prefixed' || name === WILDCARD) {
    return `${subject}: it is copied only for the mirrored ${resource}s, not for future ones`
  }
  return names.has(name) ? null : `${subject}: no such ${resource} is mirrored`
}

const isDenial = (acl: Acl): boolean => !isGrant(acl)

export function narrow(
  acls: readonly Acl[],
  topics: readonly string[],
  groups: readonly string[],
  control: ControlResources | null,
): Map<string, Acl> {
  const index = indexAcls(acls)
  const narrowed: Acl[] = []
  const add = (resourceType: number, name: string): void => {
    for (const acl of narrowAcls(index, resourceType, name, control)) narrowed.push(acl)
    if (narrowed.length > MAX_MATCHES) throw new Error(TOO_MANY_ACLS)
  }
  // An ACL for such a name would allow unmasking another topic, which need not be mirrored.
  for (const name of topics) {
    if (!name.startsWith(UNMASK_PREFIX)) add(ResourceType.TOPIC, name)
  }
  // `*` is a valid group id, but an ACL with that name matches every group. No ACL can have an empty name.
  for (const name of groups) {
    if (name !== WILDCARD && name !== '') add(ResourceType.GROUP, name)
  }
  return aclsByKey(narrowed)
}
