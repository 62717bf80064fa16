export { AUTHORIZER_KEYS, BrokerConfig, checkProperty, isBrokerKey } from './broker-config.ts'
export { parseConnectionOverrides } from './connection-overrides.ts'
export {
  type ConfigDefinition,
  ConfigError,
  type ConfigSynonym,
  type ConfigType,
  type ConfigValidator,
  type ConfigValue,
  type UpdateMode,
} from './definition.ts'
export {
  brokerConfigOf,
  brokerConfigSynonyms,
  brokerConfigs,
  type ConfigDefinitions,
  clientMetricsConfigs,
  clientQuotaConfigs,
  dynamicBrokerConfigs,
  groupConfigs,
  ipQuotaConfigs,
  topicConfigs,
  userConfigs,
} from './definitions.ts'
export { loadConfigDocumentation } from './documentation.ts'
export { isStaticSecurityConfig, isStoreConfig, validateDynamicSecurityConfigs } from './dynamic-security.ts'
export {
  type HostPort,
  type ListenerConfig,
  parseBootstrapServers,
  parseListeners,
  parseProtocolMap,
  parseQuorumVoters,
  type QuorumVoter,
  SECURITY_PROTOCOLS,
} from './listeners.ts'
export { isFlagSet, validateRemoteStorage } from './remote-storage.ts'
export {
  type BrokerConfigLayers,
  type ConfigEntry,
  type ConfigEntrySynonym,
  ConfigResolver,
  ConfigSource,
} from './resolver.ts'
export { isJvmOnly, isObsolete, STANDARD_AUTHORIZER } from './unsupported-keys.ts'
export {
  effectiveBrokerConfigs,
  validateClientMetricsConfigs,
  validateDynamicBrokerConfigs,
  validateGroupConfigs,
  validateTopicConfigs,
} from './validation.ts'
export { canonicalText, javaDouble, parseConfigText, parseConfigValue } from './value.ts'
export { findIgnoredConfig, IGNORED_CONFIGS, noEffectReason } from './without-effect.ts'
