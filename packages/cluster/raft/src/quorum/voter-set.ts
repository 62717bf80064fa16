/** Immutable voter sets (KIP-853). */
import { ZERO_UUID } from '@ottla/base'
import {
  createVotersRecord,
  createVotersRecordEndpoint,
  createVotersRecordKRaftVersionFeature,
  createVotersRecordVoter,
  type VotersRecord,
} from '@ottla/protocol'
import type { ReplicaKey, Voter, VoterSet } from './interface.ts'

/** A voter without a known directory matches every replica with its id. */
export function isSameVoter(voter: ReplicaKey, replica: ReplicaKey): boolean {
  return voter.id === replica.id && (voter.directoryId === ZERO_UUID || voter.directoryId === replica.directoryId)
}

export function isVoter(voters: VoterSet, replica: ReplicaKey): boolean {
  return voters.some((voter) => isSameVoter(voter, replica))
}

export function voterOf(voters: VoterSet, id: number): Voter | null {
  return voters.find((voter) => voter.id === id) ?? null
}

export function withVoter(voters: VoterSet, voter: Voter): VoterSet {
  return [...voters.filter(({ id }) => id !== voter.id), voter].sort((a, b) => a.id - b.id)
}

/** null if there is no such voter with this directory, or if it is the last one. */
export function withoutVoter(voters: VoterSet, { id, directoryId }: ReplicaKey): VoterSet | null {
  const voter = voterOf(voters, id)
  if (voter === null || voter.directoryId !== directoryId || voters.length === 1) return null
  return voters.filter((other) => other !== voter)
}

/** True if the voter is in the set, but its endpoints, versions or directory have changed. */
export function needsUpdate(voters: VoterSet, voter: Voter): boolean {
  const written = voterOf(voters, voter.id)
  return written !== null && isSameVoter(written, voter) && canonicalForm(written) !== canonicalForm(voter)
}

export function isSameSet(a: VoterSet, b: VoterSet): boolean {
  return a.map(canonicalForm).join('\n') === b.map(canonicalForm).join('\n')
}

export function supportsVersion({ kraftVersions }: Voter, version: number): boolean {
  return kraftVersions.min <= version && version <= kraftVersions.max
}

export function votersRecordOf(voters: VoterSet): VotersRecord {
  return createVotersRecord({
    voters: voters.map(({ id, directoryId, endpoints, kraftVersions }) =>
      createVotersRecordVoter({
        voterId: id,
        voterDirectoryId: directoryId,
        endpoints: endpoints.map(({ name, host, port }) => createVotersRecordEndpoint({ name, host, port })),
        kRaftVersionFeature: createVotersRecordKRaftVersionFeature({
          minSupportedVersion: kraftVersions.min,
          maxSupportedVersion: kraftVersions.max,
        }),
      }),
    ),
  })
}

export function voterSetOf({ voters }: VotersRecord): VoterSet {
  return voters
    .map(({ voterId, voterDirectoryId, endpoints, kRaftVersionFeature }) => ({
      id: voterId,
      directoryId: voterDirectoryId,
      endpoints: endpoints.map(({ name, host, port }) => ({ name, host, port })),
      kraftVersions: { min: kRaftVersionFeature.minSupportedVersion, max: kRaftVersionFeature.maxSupportedVersion },
    }))
    .sort((a, b) => a.id - b.id)
}

function canonicalForm({ id, directoryId, endpoints, kraftVersions }: Voter): string {
  const addresses = endpoints.map(({ name, host, port }) => `${name} ${host} ${port}`).sort()
  return `${id} ${directoryId} ${kraftVersions.min}-${kraftVersions.max} ${addresses.join(' ')}`
}
