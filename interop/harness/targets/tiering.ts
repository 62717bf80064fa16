import { mkdirSync } from 'node:fs'
import { jars } from '../cache.ts'

/** The keys with which Apache Kafka 4.3.1 and Ottla tier into the folder `root`, without waiting. */
export function aivenSettings(root: string, replicationFactor: number): Record<string, string> {
  mkdirSync(root, { recursive: true })
  return {
    'remote.log.storage.system.enable': 'true',
    'remote.log.storage.manager.class.name': 'io.aiven.kafka.tieredstorage.RemoteStorageManager',
    'remote.log.storage.manager.class.path': jars('aiven-tiering-1.0.0'),
    'remote.log.metadata.manager.listener.name': 'PLAINTEXT',
    'remote.log.manager.task.interval.ms': '500',
    'log.retention.check.interval.ms': '500',
    'log.initial.task.delay.ms': '500',
    'rlmm.config.remote.log.metadata.topic.num.partitions': '5',
    'rlmm.config.remote.log.metadata.topic.replication.factor': String(replicationFactor),
    'rlmm.config.remote.log.metadata.topic.min.isr': '1',
    'rsm.config.chunk.size': '4194304',
    'rsm.config.key.prefix': 'cluster/',
    'rsm.config.custom.metadata.fields.include': 'REMOTE_SIZE,OBJECT_PREFIX,OBJECT_KEY',
    'rsm.config.storage.backend.class': 'io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage',
    'rsm.config.storage.root': root,
  }
}
