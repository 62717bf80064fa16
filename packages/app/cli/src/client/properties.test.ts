import { parseProperties } from '@ottla/base'
import { expect, it } from 'vitest'
import { kafkaOptionsOf } from './properties.ts'

function optionsWith(jaasOptions: string): ReturnType<typeof kafkaOptionsOf> {
  const file = `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=PlainLoginModule required ${jaasOptions}`
  return kafkaOptionsOf(parseProperties(file))
}

it('reads escaped and unquoted values in sasl.jaas.config', async () => {
  const { sasl } = await optionsWith(String.raw`username = alice password="a\\"b\\\\c; username=\\"bob\\"";`)
  expect(sasl).toEqual({ mechanism: 'plain', username: 'alice', password: String.raw`a"b\c; username="bob"` })
})

it('rejects a malformed sasl.jaas.config, and does not show the password', async () => {
  const refused = optionsWith('username="alice" password="hunter2"')
  await expect(refused).rejects.toThrow('sasl.jaas.config is malformed')
  await expect(refused).rejects.not.toThrow('hunter2')
})

it('applies tokenauth, and rejects a JAAS option that would be ignored', async () => {
  expect((await optionsWith('username=id password=hmac tokenauth=true;')).sasl).toMatchObject({ delegationToken: true })
  await expect(optionsWith('username=id password=hmac tokenAuth=true;')).rejects.toThrow('has the option tokenAuth')
})

it.each(['ssl.ca.pem=CERTIFICATE', 'sasl.mechanism=PLAIN\nsasl.username=a\nsasl.password=b'])(
  'rejects %j without security.protocol',
  async (text) => {
    await expect(kafkaOptionsOf(parseProperties(text))).rejects.toThrow('ignored without security.protocol')
  },
)

it.each([
  'client.dns.lookup=use_all_dns_ips\nsession.timeout.ms=45000\nacks=all',
  'ssl.keystore.password=a\nssl.key.password=b\nssl.client.auth=required',
])('accepts the customary %j', async (text) => {
  expect(await kafkaOptionsOf(parseProperties(`security.protocol=SSL\n${text}`))).toHaveProperty('tls')
})

it('rejects an acks value that it would not apply', async () => {
  await expect(kafkaOptionsOf(parseProperties('acks=0'))).rejects.toThrow('acks')
})
