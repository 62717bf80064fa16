/** ksqlDB continues after every loss, and the expected outputs of its suites depend on that. */
export const KSQLDB_DEFAULTS = {
  skipsBadRecords: true,
  skipsLateRecords: true,
  roundsValues: true,
  nullsFailedExpressions: true,
  writesExpiredResults: true,
  emitsProvisionalRows: true,
} as const
