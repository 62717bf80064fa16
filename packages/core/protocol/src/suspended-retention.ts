/** A metadata recovery suspends retention and compaction, with topic configs that look like an operator's own. */

/** A dynamic default for all brokers, which only a recovery sets. The operator removes it after the overrides. */
export const RETENTION_SUSPENDED_CONFIG = 'ottla.retention.suspended'
/** In a directory of a DescribeLogDirs response, without data: that config is set. Apache Kafka ignores it. */
export const RETENTION_SUSPENDED_TAG = 20_322
