// Sends requests as nodes that do not belong to the cluster. For example, they have the id of another cluster, or the
// directory of another broker. Returns the errors in the responses of the active controller.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  BeginQuorumEpochRequestType,
  BrokerRegistrationRequestType,
  createBeginQuorumEpochRequest,
  createBeginQuorumEpochRequestLeaderEndpoint,
  createBeginQuorumEpochRequestPartitionData,
  createBeginQuorumEpochRequestTopicData,
  createBrokerRegistrationRequest,
  createBrokerRegistrationRequestFeature,
  createBrokerRegistrationRequestListener,
  createFetchRequest,
  createVoteRequest,
  createVoteRequestPartitionData,
  createVoteRequestTopicData,
  errorInfo,
  FetchRequestType,
  supportedFeatures,
  VoteRequestType,
} from '@ottla/protocol'
import { CLUSTER_ID, type Member } from '../harness/targets/members.ts'

const OTHER_CLUSTER = 'AAAAAAAAQkKCgoKCgoKCgg'
const OTHER_ID = 'DwAAAAAAQkKCgoKCgoKCgg'
const TOPIC = '__cluster_metadata'
/** A node id that the cluster does not have. */
const STRANGER = 77

export async function refusals(controller: Member, broker: Member): Promise<Record<string, string>> {
  const leader = await controller.asLeader()
  if (leader === null) throw new Error('the only controller is not the leader')
  const { leaderEpoch } = leader
  const peer = await controller.peer()

  const vote = async (clusterId: string, voterId: number, voterDirectoryId?: string): Promise<string> => {
    const candidate = { replicaId: STRANGER, replicaDirectoryId: OTHER_ID, replicaEpoch: leaderEpoch }
    const partition = createVoteRequestPartitionData({ ...candidate, ...(voterDirectoryId && { voterDirectoryId }) })
    const topics = [createVoteRequestTopicData({ topicName: TOPIC, partitions: [partition] })]
    const request = createVoteRequest({ clusterId, voterId, topics })
    const response = await peer.request(VoteRequestType, VoteRequestType.response, 2, request)
    return nameOf(response.errorCode || response.topics[0]!.partitions[0]!.errorCode)
  }
  const begin = async (clusterId: string, voterId: number): Promise<string> => {
    const partition = createBeginQuorumEpochRequestPartitionData({ leaderId: controller.id, leaderEpoch })
    const topics = [createBeginQuorumEpochRequestTopicData({ topicName: TOPIC, partitions: [partition] })]
    const endpoint = { name: 'CONTROLLER', host: '127.0.0.1', port: controller.port }
    const leaderEndpoints = [createBeginQuorumEpochRequestLeaderEndpoint(endpoint)]
    const request = createBeginQuorumEpochRequest({ clusterId, voterId, topics, leaderEndpoints })
    const response = await peer.request(BeginQuorumEpochRequestType, BeginQuorumEpochRequestType.response, 1, request)
    return nameOf(response.errorCode || response.topics[0]!.partitions[0]!.errorCode)
  }
  const fetch = async (clusterId: string): Promise<string> => {
    const request = createFetchRequest({ clusterId })
    return nameOf((await peer.request(FetchRequestType, FetchRequestType.response, 17, request)).errorCode)
  }
  const register = async (clusterId: string, brokerId: number, logDirs: readonly string[]): Promise<string> => {
    const request = createBrokerRegistrationRequest({
      clusterId,
      brokerId,
      incarnationId: OTHER_ID,
      listeners: [createBrokerRegistrationRequestListener({ name: 'PLAINTEXT', host: '127.0.0.1', port: 1 })],
      features: supportedFeatures.map(({ name, min, max }) =>
        createBrokerRegistrationRequestFeature({ name, minSupportedVersion: min, maxSupportedVersion: max }),
      ),
      logDirs: [...logDirs],
    })
    const type = BrokerRegistrationRequestType
    return nameOf((await peer.request(type, type.response, 4, request)).errorCode)
  }

  const brokersDirectory = /directory\.id=(\S+)/.exec(readFileSync(join(broker.logDir, 'meta.properties'), 'utf8'))![1]!
  return {
    'a vote request from another cluster': await vote(OTHER_CLUSTER, controller.id),
    'a vote request for another voter': await vote(CLUSTER_ID, STRANGER),
    'a vote request for another directory of this voter': await vote(CLUSTER_ID, controller.id, OTHER_ID),
    'the leader of another cluster': await begin(OTHER_CLUSTER, controller.id),
    'a leader that sends the id of another voter': await begin(CLUSTER_ID, STRANGER),
    'a follower of another cluster': await fetch(OTHER_CLUSTER),
    'a broker of another cluster': await register(OTHER_CLUSTER, STRANGER, [OTHER_ID]),
    'a second broker with the same id': await register(CLUSTER_ID, broker.id, [OTHER_ID]),
    'a broker with the directory id of another broker': await register(CLUSTER_ID, STRANGER, [brokersDirectory]),
    'a broker with the same directory id twice': await register(CLUSTER_ID, STRANGER, [OTHER_ID, OTHER_ID]),
    'a broker without directories': await register(CLUSTER_ID, STRANGER, []),
  }
}

function nameOf(errorCode: number): string {
  return errorInfo(errorCode).name
}
