/** By default, Testcontainers for Python and older modules for Java start a ZooKeeper inside the broker's container. */
import type { Environment, ReadFile } from './environment.ts'

/** The start scripts write one of these. Without it, the address could belong to a real cluster. */
const ZOOKEEPER_CONFIGS = ['zookeeper.properties', '/tmp/zookeeper.properties']
const ADDRESS = 'localhost:2181'

export function expectsEmbeddedZooKeeper(environment: Environment, readFile: ReadFile): boolean {
  return (
    environment['KAFKA_ZOOKEEPER_CONNECT'] === ADDRESS &&
    environment['KAFKA_PROCESS_ROLES'] === undefined &&
    environment['KAFKA_LISTENERS'] !== undefined &&
    ZOOKEEPER_CONFIGS.some((path) => readFile(path) !== null)
  )
}

/** Makes the broker its own KRaft controller, on the loopback port that ZooKeeper would have used. */
export function withEmbeddedController(original: Environment): Environment {
  const { KAFKA_ZOOKEEPER_CONNECT: _address, ...environment } = original
  const { KAFKA_BROKER_ID: id = '1', KAFKA_LISTENERS: listeners } = environment
  const protocols = environment['KAFKA_LISTENER_SECURITY_PROTOCOL_MAP']
  return {
    ...environment,
    KAFKA_NODE_ID: id,
    KAFKA_PROCESS_ROLES: 'broker,controller',
    KAFKA_CONTROLLER_QUORUM_VOTERS: `${id}@${ADDRESS}`,
    KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
    KAFKA_LISTENERS: `${listeners},CONTROLLER://${ADDRESS}`,
    ...(protocols !== undefined && { KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `${protocols},CONTROLLER:PLAINTEXT` }),
  }
}
