// What each test file needs from outside. `npm run interop` installs it before the file runs.
import { globSync } from 'node:fs'
import { sep } from 'node:path'
import { interopDir } from './cache.ts'
import type { Installable } from './install.ts'

/** The clients that write and read while a test harms a cluster. */
const LOAD: readonly Installable[] = ['java-client', 'python']
const DRIVERS: readonly Installable[] = [...LOAD, 'java-client-2.8.2', 'kcat', 'npm']

/** A file with `network-tools` runs in its own network namespace. */
export const NEEDS: Readonly<Record<string, readonly Installable[]>> = {
  'clients/admin': ['kafka'],
  'clients/basics': ['kafka', 'kafka-3.9.2', 'kafka-2.1.1', 'kcat'],
  'clients/broker-faults': ['kafka', 'kcat'],
  'clients/consumer-groups': ['kafka', ...LOAD, 'npm'],
  'clients/flink-spark': ['kafka', 'java-client', 'kcat', 'flink', 'spark'],
  'clients/frameworks': ['npm-frameworks'],
  'clients/franz-go': ['kafka', 'franz-go'],
  'clients/kafkajs-suite': ['kafka-3.9.2'],
  'clients/kafkajs-types': ['npm'],
  'clients/share-groups': ['kafka', 'java-client'],
  'cluster/controller-failover': ['kafka', 'kafka-4.3.1'],
  'cluster/dead-broker': ['network-tools'],
  'cluster/failover': LOAD,
  'cluster/backup': ['kafka', 'java-client', 'minio'],
  'cluster/mirror': ['kafka', 'kafka-2.1.1', 'java-client'],
  'cluster/mixed-quorum': ['kafka', 'kafka-4.3.1'],
  'cluster/network-faults': [...LOAD, 'network-tools'],
  'cluster/placement': ['kafka'],
  'cluster/racks': [],
  'cluster/reassignment': LOAD,
  'cluster/rebalance': ['kafka'],
  'cluster/rolling-migration': ['kafka', 'kafka-4.3.1', ...LOAD],
  'connect/databases': ['postgresql', 'mariadb'],
  'connect/debezium': ['postgresql', 'mariadb', 'kafka-connect', 'debezium', 'minio', 'python-files', 'python-schemas'],
  'connect/functions': ['npm-functions'],
  'connect/iceberg': ['seaweedfs', 'python-iceberg'],
  'connect/iceberg-spark': ['seaweedfs', 'python-iceberg', 'spark-iceberg'],
  'connect/mirror-maker': ['kafka', 'mirror-maker'],
  'connect/mongodb': ['kafka-connect', 'mongodb', 'mongo-kafka'],
  'connect/mysql': ['kafka-connect', 'mariadb', 'mysql', 'debezium-mysql'],
  'connect/mysql-tables': ['mariadb', 'mysql'],
  'connect/mysql-values': ['kafka-connect', 'mariadb', 'mysql', 'debezium-mysql'],
  'connect/opensearch': ['opensearch'],
  'connect/postgres': ['postgresql', 'kafka-connect', 'debezium'],
  'connect/runtime': ['kafka-connect'],
  'connect/sinks': ['minio', 'python-files', 'redis', 'mosquitto'],
  'connect/transforms': ['kafka-connect', 'debezium'],
  'console/sql': ['npm', 'chromium'],
  'console/console': ['kafka', 'npm', 'chromium'],
  'gateway/browser': ['npm', 'chromium'],
  'gateway/brokers': ['kafka'],
  'gateway/karapace-rest': [],
  'gateway/mcp': ['npm-mcp'],
  'gateway/playground': ['npm', 'chromium'],
  'gateway/mqtt': ['mosquitto'],
  'operations/admin-tools': ['kafka'],
  'registry/json-schema-suite': ['json-schema-suite'],
  'operations/chart': ['helm', 'python-kubernetes'],
  'operations/image': ['network-tools', 'helm', 'python-kubernetes'],
  'operations/kafka-tools': ['kafka'],
  'operations/metrics': ['prometheus', 'kcat'],
  'operations/otlp': ['python-otlp'],
  'operations/share-tools': ['kafka'],
  'project/shop': ['postgresql'],
  'protocol/differential': ['kafka'],
  'protocol/scenarios': ['kafka', ...DRIVERS],
  'registry/apicurio': ['apicurio'],
  'registry/asyncapi': ['npm-asyncapi'],
  'registry/confluent-node': ['npm-schemas'],
  'registry/confluent-python': ['kafka', 'python-schemas'],
  'registry/contracts': ['npm-schemas', 'python-rules', 'vault', 'kcat'],
  'registry/karapace': [],
  'sql/clients': ['npm-ksqldb', 'python-ksqldb'],
  'sql/kills': [],
  'sql/tutorials': [],
  'security/acls': ['kafka'],
  'security/authentication': ['kafka', 'python', 'npm', 'franz-go'],
  'security/documented-settings': ['kafka', 'python', 'npm'],
  'security/ottla-client': ['kafka', 'kcat'],
  'security/quotas': ['kafka', 'python'],
  'security/tokens': ['kafka', 'python'],
  'storage/directories': ['kafka', 'kafka-4.3.1', ...DRIVERS],
  'storage/disk-faults': ['kafka', 'strace'],
  'storage/file-descriptors': [],
  'storage/kill': ['kafka'],
  'storage/tiered': ['kafka-4.3.1', 'aiven-tiering', 'minio', 'kcat'],
  'storage/object-store': ['minio'],
  'streams/dsl': ['kafka-streams'],
  'streams/examples': [],
  'streams/java-exactly-once': ['kafka', 'kafka-streams', 'java-client', 'book'],
  'streams/java-handover': ['kafka', 'kafka-streams', 'book'],
  'streams/kills': [],
  'streams/tools': ['kafka', 'kafka-streams', 'java-client'],
}

/** The names of all test files, like `cluster/failover`. */
export function testFiles(): string[] {
  return globSync('**/*.test.ts', { cwd: interopDir })
    .map((file) => file.slice(0, -'.test.ts'.length).replaceAll(sep, '/'))
    .sort()
}
