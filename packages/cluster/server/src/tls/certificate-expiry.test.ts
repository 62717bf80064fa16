import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { MetricRegistry } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { complaints } from '../complaints.test-support.ts'
import { prometheusText } from '../observability/prometheus.ts'
import { certificate } from '../security/secured.test-support.ts'
import { watchExpiry } from './certificate-expiry.ts'

const DAY_MS = 86_400_000

it.each([
  [40, []],
  [10.5, ['a certificate in use expires soon: replace it']],
  [-0.5, ['a certificate in use has expired, so new connections fail: replace it']],
])('a certificate with %d days left', async (days, expected) => {
  const pem = readFileSync(certificate('node.pem'), 'utf8')
  const context = { cert: pem, key: pem }
  const endMs = new X509Certificate(pem).validToDate.getTime()
  const clock = new SimClock({ wallMs: endMs - days * DAY_MS, barrier: () => Promise.resolve() })
  const { lines, logger } = complaints()
  const metrics = new MetricRegistry()
  const stop = watchExpiry(['CLIENTS'], () => context, { clock, logger, metrics })
  await clock.runFor(300_000)
  stop()
  expect(lines).toEqual(expected)
  expect(prometheusText(metrics)).toContain(
    `ottla_certificate_expiry_timestamp_seconds{listener="CLIENTS"} ${endMs / 1000}`,
  )
})
