/** The enums of KafkaJS. Each one is an object with numbers, a type, and a namespace with the type of each member. */

export const logLevel = { NOTHING: 0, ERROR: 1, WARN: 2, INFO: 4, DEBUG: 5 } as const
export type logLevel = (typeof logLevel)[keyof typeof logLevel]
export declare namespace logLevel {
  type NOTHING = typeof logLevel.NOTHING
  type ERROR = typeof logLevel.ERROR
  type WARN = typeof logLevel.WARN
  type INFO = typeof logLevel.INFO
  type DEBUG = typeof logLevel.DEBUG
}

export const CompressionTypes = { None: 0, GZIP: 1, Snappy: 2, LZ4: 3, ZSTD: 4 } as const
export type CompressionTypes = (typeof CompressionTypes)[keyof typeof CompressionTypes]
export declare namespace CompressionTypes {
  type None = typeof CompressionTypes.None
  type GZIP = typeof CompressionTypes.GZIP
  type Snappy = typeof CompressionTypes.Snappy
  type LZ4 = typeof CompressionTypes.LZ4
  type ZSTD = typeof CompressionTypes.ZSTD
}

export const ConfigResourceTypes = { UNKNOWN: 0, TOPIC: 2, BROKER: 4, BROKER_LOGGER: 8 } as const
export type ConfigResourceTypes = (typeof ConfigResourceTypes)[keyof typeof ConfigResourceTypes]
export declare namespace ConfigResourceTypes {
  type UNKNOWN = typeof ConfigResourceTypes.UNKNOWN
  type TOPIC = typeof ConfigResourceTypes.TOPIC
  type BROKER = typeof ConfigResourceTypes.BROKER
  type BROKER_LOGGER = typeof ConfigResourceTypes.BROKER_LOGGER
}

export const ConfigSource = {
  UNKNOWN: 0,
  TOPIC_CONFIG: 1,
  DYNAMIC_BROKER_CONFIG: 2,
  DYNAMIC_DEFAULT_BROKER_CONFIG: 3,
  STATIC_BROKER_CONFIG: 4,
  DEFAULT_CONFIG: 5,
  DYNAMIC_BROKER_LOGGER_CONFIG: 6,
} as const
export type ConfigSource = (typeof ConfigSource)[keyof typeof ConfigSource]
export declare namespace ConfigSource {
  type UNKNOWN = typeof ConfigSource.UNKNOWN
  type TOPIC_CONFIG = typeof ConfigSource.TOPIC_CONFIG
  type DYNAMIC_BROKER_CONFIG = typeof ConfigSource.DYNAMIC_BROKER_CONFIG
  type DYNAMIC_DEFAULT_BROKER_CONFIG = typeof ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG
  type STATIC_BROKER_CONFIG = typeof ConfigSource.STATIC_BROKER_CONFIG
  type DEFAULT_CONFIG = typeof ConfigSource.DEFAULT_CONFIG
  type DYNAMIC_BROKER_LOGGER_CONFIG = typeof ConfigSource.DYNAMIC_BROKER_LOGGER_CONFIG
}

export const AclResourceTypes = {
  UNKNOWN: 0,
  ANY: 1,
  TOPIC: 2,
  GROUP: 3,
  CLUSTER: 4,
  TRANSACTIONAL_ID: 5,
  DELEGATION_TOKEN: 6,
} as const
export type AclResourceTypes = (typeof AclResourceTypes)[keyof typeof AclResourceTypes]
export declare namespace AclResourceTypes {
  type UNKNOWN = typeof AclResourceTypes.UNKNOWN
  type ANY = typeof AclResourceTypes.ANY
  type TOPIC = typeof AclResourceTypes.TOPIC
  type GROUP = typeof AclResourceTypes.GROUP
  type CLUSTER = typeof AclResourceTypes.CLUSTER
  type TRANSACTIONAL_ID = typeof AclResourceTypes.TRANSACTIONAL_ID
  type DELEGATION_TOKEN = typeof AclResourceTypes.DELEGATION_TOKEN
}

export const AclOperationTypes = {
  UNKNOWN: 0,
  ANY: 1,
  ALL: 2,
  READ: 3,
  WRITE: 4,
  CREATE: 5,
  DELETE: 6,
  ALTER: 7,
  DESCRIBE: 8,
  CLUSTER_ACTION: 9,
  DESCRIBE_CONFIGS: 10,
  ALTER_CONFIGS: 11,
  IDEMPOTENT_WRITE: 12,
} as const
export type AclOperationTypes = (typeof AclOperationTypes)[keyof typeof AclOperationTypes]
export declare namespace AclOperationTypes {
  type UNKNOWN = typeof AclOperationTypes.UNKNOWN
  type ANY = typeof AclOperationTypes.ANY
  type ALL = typeof AclOperationTypes.ALL
  type READ = typeof AclOperationTypes.READ
  type WRITE = typeof AclOperationTypes.WRITE
  type CREATE = typeof AclOperationTypes.CREATE
  type DELETE = typeof AclOperationTypes.DELETE
  type ALTER = typeof AclOperationTypes.ALTER
  type DESCRIBE = typeof AclOperationTypes.DESCRIBE
  type CLUSTER_ACTION = typeof AclOperationTypes.CLUSTER_ACTION
  type DESCRIBE_CONFIGS = typeof AclOperationTypes.DESCRIBE_CONFIGS
  type ALTER_CONFIGS = typeof AclOperationTypes.ALTER_CONFIGS
  type IDEMPOTENT_WRITE = typeof AclOperationTypes.IDEMPOTENT_WRITE
}

export const AclPermissionTypes = { UNKNOWN: 0, ANY: 1, DENY: 2, ALLOW: 3 } as const
export type AclPermissionTypes = (typeof AclPermissionTypes)[keyof typeof AclPermissionTypes]
export declare namespace AclPermissionTypes {
  type UNKNOWN = typeof AclPermissionTypes.UNKNOWN
  type ANY = typeof AclPermissionTypes.ANY
  type DENY = typeof AclPermissionTypes.DENY
  type ALLOW = typeof AclPermissionTypes.ALLOW
}

export const ResourcePatternTypes = { UNKNOWN: 0, ANY: 1, MATCH: 2, LITERAL: 3, PREFIXED: 4 } as const
export type ResourcePatternTypes = (typeof ResourcePatternTypes)[keyof typeof ResourcePatternTypes]
export declare namespace ResourcePatternTypes {
  type UNKNOWN = typeof ResourcePatternTypes.UNKNOWN
  type ANY = typeof ResourcePatternTypes.ANY
  type MATCH = typeof ResourcePatternTypes.MATCH
  type LITERAL = typeof ResourcePatternTypes.LITERAL
  type PREFIXED = typeof ResourcePatternTypes.PREFIXED
}
