export { ByAddress } from './addresses/by-address.ts'
export {
  canonicalIpAddress,
  clientNetworkOf,
  type IpAddress,
  type IpNetwork,
  isInNetwork,
  parseIpAddress,
  parseIpNetwork,
  stripMapped,
} from './addresses/ip-network.ts'
export { isLoopback, isSecureUrl, splitUrls, withUrlCredentials } from './addresses/web-address.ts'
export { AssertionError, assert, unreachable } from './assert.ts'
export { isBase64 } from './bytes/base64.ts'
export { BufferPool, PooledBuffer } from './bytes/buffer-pool.ts'
export { crc32, crc32c, crc32cByTable, hasNativeCrc32c } from './bytes/crc32c.ts'
export { retainable } from './bytes/retain.ts'
export {
  METADATA_TOPIC_ID,
  parseUuid,
  randomUuid,
  type Uuid,
  uuidFromBytes,
  uuidToBytes,
  ZERO_UUID,
} from './bytes/uuid.ts'
export {
  type ByteCursor,
  MAX_VARINT_BYTES,
  MAX_VARLONG_BYTES,
  readUnsignedVarint,
  readVarint,
  readVarlong,
  readVarlongExact,
  sizeOfUnsignedVarint,
  sizeOfVarint,
  sizeOfVarlong,
  writeUnsignedVarint,
  writeVarint,
  writeVarlong,
  zigzagDecode,
  zigzagEncode,
} from './bytes/varint.ts'
export { addToGroup } from './collections/add-to-group.ts'
export { Heap } from './collections/heap.ts'
export { LinkedList, type ListNode } from './collections/linked-list.ts'
export { LruCache } from './collections/lru-cache.ts'
export { setField } from './collections/set-field.ts'
export { lowerBound, SortedMap } from './collections/sorted-map.ts'
export { type Awaitable, after, recover } from './concurrency/awaitable.ts'
export { backoffMs, coalescedMs, idleBackoffMs, MAX_IDLE_BACKOFF_MS } from './concurrency/backoff.ts'
export {
  awaitAll,
  drained,
  forEachConcurrently,
  KeyedMutex,
  Mutex,
  Semaphore,
  untilAborted,
} from './concurrency/concurrency.ts'
export { Pump } from './concurrency/pump.ts'
export { type ScheduledTask, Scheduler } from './concurrency/scheduler.ts'
export { TimerQueue } from './concurrency/timer-queue.ts'
export { CONFIG_OPTION, withConfigPath } from './config/config-option.ts'
export {
  type ConfigReference,
  configReferencesIn,
  hasPlaceholder,
  hasPlaceholderCredential,
} from './config/config-references.ts'
export { assertOptions, type OptionRule, type OptionRules, option, optionsProblem } from './config/options.ts'
export { parseProperties } from './config/properties.ts'
export { HIDDEN, hidePasswords, isSecretName } from './config/secrets.ts'
export {
  type EncryptedFields,
  type EncryptionObserver,
  type RegistryAddress,
  type RegistryAuthentication,
  type RegistryConnection,
  type RuleDeadLetter,
  readFailureCause,
} from './contracts/registry-connection.ts'
export type {
  BearerToken,
  CustomSasl,
  OauthBearerOptions,
  PlainOptions,
  SaslOptions,
  ScramOptions,
} from './contracts/sasl-options.ts'
export type { SecurityContext } from './contracts/security-context.ts'
export { type Clock, scheduleAt, settledWithin, sleep, type Timer } from './io/clock.ts'
export type { Cryptography, HashAlgorithm } from './io/cryptography.ts'
export {
  type Disk,
  type DiskEntry,
  DiskError,
  type DiskFile,
  type DiskLock,
  type DiskStat,
  type OpenMode,
  parentOf,
  readExisting,
  readWhole,
  replaceWhole,
} from './io/disk.ts'
export {
  type Address,
  ConnectFailedError,
  formatAddress,
  type Listener,
  type Network,
  NetworkError,
  type Transport,
  type TransportOwner,
} from './io/network.ts'
export {
  type ByteRange,
  checkObjectKey,
  type ObjectSource,
  type ObjectStore,
  ObjectStoreError,
  type ObjectStoreFailure,
  type PutOptions,
  type StoredObject,
} from './io/object-store.ts'
export type { Random } from './io/random.ts'
export { refuseChangedByJson } from './json/changed-by-json.ts'
export { Decimal, fitsNumber, jsonNumber, type Rounding } from './json/decimal.ts'
export {
  checkJsonSize,
  countJsonValues,
  type ExactNumbers,
  exceedsJsonLength,
  hasMoreJsonValues,
  jsonNumberText,
  jsonParserFor,
  mayLoseDigits,
  parseJson,
  parseJsonNumbers,
  stringifyJson,
  stringifyJsonNumbers,
} from './json/json-numbers.ts'
export { CpuQuota, CpuQuotas } from './limits/cpu-quota.ts'
export { LoginThrottle, THROTTLED } from './limits/login-throttle.ts'
export { LoopBudget } from './limits/loop-budget.ts'
export { runToEnd, type Steps, TimeSlicer } from './limits/time-slicer.ts'
export { TokenBucket } from './limits/token-bucket.ts'
export { WorkBudget } from './limits/work-budget.ts'
export { abridged, abridgedString } from './telemetry/abridged.ts'
export { LogLevels } from './telemetry/log-levels.ts'
export { LogSummarizer } from './telemetry/log-summarizer.ts'
export { type Logger, type LogLevel, silentLogger } from './telemetry/logger.ts'
export {
  type Histogram,
  type HistogramSummary,
  type Meter,
  type MetricId,
  type MetricReader,
  MetricRegistry,
  type MetricSample,
  type Metrics,
} from './telemetry/metrics.ts'
export { WindowedRate } from './telemetry/windowed-rate.ts'
export { compareStrings, splitList } from './text/strings.ts'
export { configValueOf, parseDuration, parseSize, unitOfConfig } from './text/units.ts'
export { VERSION } from './version.ts'
