// biome-ignore-all lint/suspicious/noTemplateCurlyInString: references to config providers have this syntax
import { expect, it, onTestFinished, vi } from 'vitest'
import { startConnect } from '../connect.test-support.ts'

it('logs the reference instead of its value when a task fails', async () => {
  vi.stubEnv('SHOP_TOKEN', 'canary')
  onTestFinished(() => void vi.unstubAllEnvs())
  const { ask, dir, log } = await startConnect({
    'config.providers': 'env',
    'config.providers.env.class': 'org.apache.kafka.common.config.provider.EnvVarConfigProvider',
    'config.providers.env.param.allowlist.pattern': 'SHOP_.*',
  })
  const file = `${dir}/\${env:SHOP_TOKEN}/missing`
  await ask('PUT', '/connectors/shop/config', { 'connector.class': 'FileStreamSink', topics: 'orders', file })
  await vi.waitFor(() => expect(log.join()).toContain('ENOENT'))
  expect(log.join()).not.toContain('canary')
  expect(log.join()).toContain('${env:SHOP_TOKEN}')
})
