import { expect, it } from 'vitest'
import { otlpSettings } from './settings.ts'

const ENDPOINT = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://collector:4318' }

it.each([
  {},
  { OTEL_SERVICE_NAME: 'kafka', OTEL_EXPORTER_OTLP_ENDPOINT: '' },
  { ...ENDPOINT, OTEL_SDK_DISABLED: 'TRUE' },
  { ...ENDPOINT, OTEL_METRICS_EXPORTER: 'none' },
])('sends nothing with %j', (env) => {
  expect(otlpSettings(env)).toBeNull()
})

it('prefers the variables for metrics', () => {
  expect(otlpSettings({ OTEL_METRICS_EXPORTER: 'otlp' })).toEqual({ protocol: 'http/protobuf', intervalMs: 60_000 })
  const own = { OTEL_EXPORTER_OTLP_METRICS_PROTOCOL: 'http/json', OTEL_METRIC_EXPORT_INTERVAL: '500' }
  const env = { ...ENDPOINT, OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc', ...own }
  expect(otlpSettings(env)).toEqual({ protocol: 'http/json', intervalMs: 500 })
})

it.each([
  ['OTEL_EXPORTER_OTLP_ENDPOINT', 'collector:4318'],
  ['OTEL_EXPORTER_OTLP_PROTOCOL', 'grpc'],
  ['OTEL_METRIC_EXPORT_INTERVAL', '10s'],
])('explains how to fix %s=%s', (name, value) => {
  expect(otlpSettings({ ...ENDPOINT, [name]: value })).toContain(`set ${name}`)
})
