// In serverless mode, the agent records without connecting to a collector.
exports.config = {
  app_name: ['shop'],
  serverless_mode: { enabled: true },
  account_id: '1',
  primary_application_id: '1',
  trusted_account_key: '1',
  logging: { enabled: false },
  feature_flag: { kafkajs_instrumentation: true },
  kafka: { metrics: { cluster: { metrics: { enabled: true } } } },
}
